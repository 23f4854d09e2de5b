using Ballast.Etcd;

namespace Ballast.Admin.Status;

/// <summary>
/// Finds partial partitions. A member that cannot reach the leader says so itself. But two followers that cannot reach each other both look
/// healthy, until the leader fails and they cannot elect another.
/// </summary>
public static class EtcdLinks
{
    /// <summary>The same members, with <see cref="EtcdMemberStatus.CutOffFrom"/> filled in.</summary>
    public static async Task<EtcdMemberStatus[]> CheckAsync(
        EtcdClient etcd,
        IReadOnlyList<EtcdMemberStatus> members,
        TimeProvider time,
        CancellationToken cancel
    )
    {
        var followers = members.Where(m => m is { Healthy: true, Leader: false }).ToList();
        var missed = (await Task.WhenAll(followers.Select(MissedByAsync))).SelectMany(links => links).ToList();
        // After a partition has healed, a late failure can leave one side believing that the link is still down.
        var cut = missed.Where(link => missed.Contains((link.To, link.From))).ToLookup(link => link.From, link => link.To);
        return [.. members.Select(m => m with { CutOffFrom = [.. cut[m.Name]] })];

        async Task<(string From, string To)[]> MissedByAsync(EtcdMemberStatus member)
        {
            try
            {
                var peers = await Probe.RunAsync(token => etcd.Maintenance.PeersAsync(new(member.Endpoint), token), time, cancel);
                return
                [
                    .. followers
                        .Where(f => f.Id != member.Id && !peers.GetValueOrDefault(f.Id).IsActive)
                        .Select(f => (member.Name, f.Name)),
                ];
            }
            catch (Exception e) when (e is EtcdException or TimeoutException)
            {
                return []; // An external etcd may serve its metrics on another port.
            }
        }
    }

    /// <summary>One sentence for each link that is down.</summary>
    public static IEnumerable<string> Problems(IEnumerable<EtcdMemberStatus> members) =>
        from member in members
        from other in member.CutOffFrom
        where string.CompareOrdinal(member.Name, other) < 0
        select $"the etcd members {member.Name} and {other} cannot reach each other";
}
