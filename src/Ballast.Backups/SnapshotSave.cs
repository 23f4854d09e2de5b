using Ballast.Admin;
using Ballast.Admin.EtcdQuorum;
using Ballast.Etcd;

namespace Ballast.Backups;

/// <summary>Takes a snapshot from one member.</summary>
public sealed class SnapshotSave(EtcdClient etcd, TimeProvider time)
{
    /// <summary>
    /// Saves from the most up-to-date healthy member, preferring a follower to the busy leader. The file is either complete and
    /// verified, or absent.
    /// </summary>
    /// <returns>The file, and the member it came from.</returns>
    /// <exception cref="ClusterException">The file is already present, or no member is healthy.</exception>
    public async Task<(SnapshotFile File, MemberStatus From)> RunAsync(string path, CancellationToken cancel)
    {
        path = Path.GetFullPath(path);
        if (File.Exists(path))
            throw new ClusterException($"{path} already exists: backups are never overwritten") { Hint = "choose another name" };
        var members = await new EtcdMembership(etcd, time).ListAsync(cancel);
        var member = members
            .Where(m => m is { Healthy: true, Learner: false })
            .OrderByDescending(m => m.Revision)
            .ThenBy(m => m.Leader)
            .FirstOrDefault()
            ?? throw new ClusterException("no etcd member is healthy") { Hint = "ballast etcd health" };
        return (
            await SnapshotFile.CreateAsync(
                path,
                (stream, token) => etcd.Maintenance.SnapshotAsync(new Uri(member.ClientUrl), stream, token),
                before: null,
                cancel
            ),
            member
        );
    }
}
