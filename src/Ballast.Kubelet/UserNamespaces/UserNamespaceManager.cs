using System.Globalization;
using Ballast.ApiMachinery.Serialization;
using Ballast.Kubelet.Pods;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Volumes;
using k8s.Models;

namespace Ballast.Kubelet.UserNamespaces;

/// <summary>The ids of the machine that a pod's users and groups are, from 0 on.</summary>
internal sealed record IdMapping(long HostId, long Length, long ContainerId = 0);

/// <summary>
/// Gives each pod with <c>hostUsers: false</c> a range of ids that no other has. The only record is upstream's file <c>userns</c> in the
/// pod's folder, so the range goes with that. Safe for concurrent use.
/// </summary>
/// <param name="etc">Has <c>subuid</c> and <c>subgid</c>.</param>
internal sealed class UserNamespaceManager(PodFolders folders, PodStatuses statuses, long idsPerPod, ILogger logger, string etc = "/etc")
{
    private readonly Lock _lock = new();

    internal sealed record Stored(IdMapping[]? UidMappings, IdMapping[]? GidMappings);

    /// <summary>Null if the pod uses the machine's users.</summary>
    /// <exception cref="RuntimeException">There is no range for it.</exception>
    public IdMapping? For(V1Pod pod)
    {
        if (pod.Spec.HostUsers != false)
            return null;
        lock (_lock)
            return Read(pod.Uid()) ?? Allocate(pod.Uid());
    }

    private IdMapping Allocate(string podUid)
    {
        var taken = folders.Uids.Where(uid => statuses.Find(uid)?.Terminated != true).Select(Read).OfType<IdMapping>().ToList();
        var (first, end) = Pool();
        for (var id = first; id + idsPerPod <= end; id += idsPerPod)
        {
            if (taken.Exists(other => other.HostId < id + idsPerPod && id < other.HostId + other.Length))
                continue;
            var mapping = new IdMapping(id, idsPerPod);
            CheckpointFile.Write(FileOf(podUid), new Stored([mapping], [mapping]), JsonCodec.Web);
            return mapping;
        }
        throw new RuntimeException($"could not find an empty slot to allocate a user namespace among the ids {first} to {end - 1}");
    }

    /// <summary>The subordinate ids of the user <c>kubelet</c>. Without any, all but the machine's own.</summary>
    private (long First, long End) Pool()
    {
        var users = SubordinateIds("subuid");
        var groups = SubordinateIds("subgid");
        if (users is null && groups is null)
            return (idsPerPod, uint.MaxValue);
        return users == groups && users?.Split(':') is [_, var start, var count] && Number(start) is >= 65536 and var first
            ? (first, Math.Min(first + Number(count), uint.MaxValue))
            : throw new RuntimeException($"{etc}/subuid and {etc}/subgid must give the user kubelet the same range, from 65536 on");

        static long Number(string text) => uint.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : 0;
    }

    private string? SubordinateIds(string name) =>
        File.Exists(Path.Combine(etc, name))
            ? File.ReadLines(Path.Combine(etc, name)).FirstOrDefault(line => line.StartsWith("kubelet:", StringComparison.Ordinal))
            : null;

    private IdMapping? Read(string podUid) =>
        CheckpointFile.Read(FileOf(podUid), (Stored file) => file, logger, JsonCodec.Web)?.UidMappings?.FirstOrDefault();

    private string FileOf(string podUid) => Path.Combine(folders.Of(podUid), "userns");
}
