using Ballast.Client;
using Ballast.Client.Fencing;
using k8s.Models;

namespace Ballast.Drills.Workloads;

/// <summary>
/// A StatefulSet of one pod that has opted in to fencing, and appends its uid to a file five times a second. The file is in a volume that
/// all hosts of <c>up</c> share, and that no fault of the network takes away.
/// </summary>
internal sealed class SharedFile(ApiClient api, Sandbox sandbox)
{
    private readonly V1ObjectMeta _metadata = sandbox.Metadata("writer");

    // Its parent is private, and the pod is not root.
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("ballast-drill-").CreateSubdirectory("shared");

    private string VolumeName => $"{sandbox.Namespace}-{_metadata.Name}";

    /// <summary>Who has written, in turn. One that appears twice has written beside another.</summary>
    public IReadOnlyList<string> Turns() =>
        Path.Combine(_folder.FullName, "log") is var log && File.Exists(log) ? TurnsIn(File.ReadAllText(log)) : [];

    public static IReadOnlyList<string> TurnsIn(string text)
    {
        var lines = text.Split('\n')[..^1]; // The last may be half written.
        return [.. lines.Where((writer, i) => i == 0 || writer != lines[i - 1])];
    }

    public Task<V1Pod?> PodAsync(CancellationToken cancel) =>
        api.Resources<V1Pod>().FindAsync(sandbox.Namespace, $"{_metadata.Name}-0", cancel);

    /// <param name="pod">Has one container, with a shell.</param>
    public async Task CreateAsync(V1PodSpec pod, CancellationToken cancel)
    {
        _folder.UnixFileMode = (UnixFileMode)0b111_111_111;
        var size = new Dictionary<string, ResourceQuantity> { ["storage"] = new("1Mi") };
        var volume = new V1PersistentVolumeSpec
        {
            AccessModes = ["ReadWriteOnce"],
            Capacity = size,
            HostPath = new() { Path = _folder.FullName },
            ClaimRef = new() { NamespaceProperty = sandbox.Namespace, Name = _metadata.Name },
        };
        var claim = new V1PersistentVolumeClaimSpec
        {
            AccessModes = volume.AccessModes,
            Resources = new() { Requests = size },
            StorageClassName = "",
            VolumeName = VolumeName,
        };
        var selector = new Dictionary<string, string> { ["app"] = _metadata.Name };
        var template = new V1PodTemplateSpec
        {
            Metadata = new() { Labels = new Dictionary<string, string>(selector) { [FencingMarks.Label] = "true" } },
            Spec = Writing(pod),
        };
        var set = new V1StatefulSetSpec
        {
            Selector = new() { MatchLabels = selector },
            Template = template,
        };
        await api.Resources<V1PersistentVolume>()
            .CreateAsync(
                new()
                {
                    Metadata = new() { Name = VolumeName },
                    Spec = volume,
                },
                cancel
            );
        await api.Resources<V1PersistentVolumeClaim>().CreateAsync(new() { Metadata = _metadata, Spec = claim }, cancel);
        await api.Resources<V1StatefulSet>().CreateAsync(new() { Metadata = _metadata, Spec = set }, cancel);
    }

    /// <summary>Copes with a creation that was done only in part.</summary>
    public async Task DeleteAsync()
    {
        await DeleteAsync<V1StatefulSet>(sandbox.Namespace, _metadata.Name);
        await DeleteAsync<V1PersistentVolumeClaim>(sandbox.Namespace, _metadata.Name);
        await DeleteAsync<V1PersistentVolume>(null, VolumeName);
        // Closed first, so that the pod cannot create the file again.
        _folder.UnixFileMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        _folder.Parent!.Delete(recursive: true);
    }

    private async Task DeleteAsync<T>(string? ns, string name)
        where T : class, k8s.IKubernetesObject<V1ObjectMeta>
    {
        if (await api.Resources<T>().FindAsync(ns, name, CancellationToken.None) is { } found)
            await api.Resources<T>().TryDeleteAsync(ns, name, found.Uid(), CancellationToken.None);
    }

    private V1PodSpec Writing(V1PodSpec pod) =>
        pod with
        {
            TerminationGracePeriodSeconds = 1,
            Volumes =
            [
                new()
                {
                    Name = "shared",
                    PersistentVolumeClaim = new() { ClaimName = _metadata.Name },
                },
            ],
            Containers =
            [
                pod.Containers[0] with
                {
                    Command = ["sh", "-c", "while :; do echo $WRITER >>/shared/log; sleep 0.2; done"],
                    Env =
                    [
                        new()
                        {
                            Name = "WRITER",
                            ValueFrom = new() { FieldRef = new() { FieldPath = "metadata.uid" } },
                        },
                    ],
                    VolumeMounts = [new() { Name = "shared", MountPath = "/shared" }],
                    ReadinessProbe = null,
                },
            ],
        };
}
