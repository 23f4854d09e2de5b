using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Etcd;

namespace Ballast.Admin.SelfRepair;

/// <summary>The quorum as a host sees it that cannot trust its own member.</summary>
/// <param name="Etcd">A client of the other members that know a leader.</param>
/// <param name="Own">The member at the host's address; null if there is none.</param>
/// <param name="Healthy">What the other voters said that know a leader.</param>
/// <param name="Needed">How many voters are a quorum.</param>
internal sealed record OtherMembers(EtcdClient Etcd, EtcdMember? Own, IReadOnlyList<(Uri Url, EtcdStatus Status)> Healthy, int Needed)
    : IDisposable
{
    public string? OwnId => Own is null ? null : EtcdMembership.Text(Own.Id);

    public long DatabaseBytes => Healthy.Max(member => member.Status.DatabaseSize);

    public bool HaveCorruptAlarm => Healthy.Any(member => IsCorruptAlarm(member.Status));

    /// <summary>Every member reports the alarms of all.</summary>
    public static bool IsCorruptAlarm(EtcdStatus status) => status.Errors.Any(e => e.Contains("CORRUPT", StringComparison.Ordinal));

    /// <param name="like">Any client with the host's credentials.</param>
    /// <exception cref="ClusterException">Without this host they are no quorum, or they are of another cluster.</exception>
    public static async Task<OtherMembers> FindAsync(EtcdClient like, Host host, MemberRecord record, CancellationToken cancel)
    {
        var known = await AskAsync(record.Others);
        if (known.Count == 0)
            throw NoQuorum(record.Others.Count == 0 ? "it is the only member" : "no other member answers and knows a leader");
        if (known.Exists(member => EtcdMembership.Text(member.Status.ClusterId) != record.Cluster))
            throw new ClusterException("the other members are of another cluster now, as after a restore")
            {
                Hint = "to join it: ballast etcd replace",
            };
        using var first = like.For(known.Select(member => member.Url));
        var members = await first.Members.ListCurrentAsync(cancel);
        var own = members.FirstOrDefault(m => m.PeerUrls.Contains(ClusterEtcd.PeerUrlOf(host)));
        var voters = members.Where(m => !m.IsLearner).ToList();
        var healthy = await AskAsync(voters.Where(m => m.Id != own?.Id).SelectMany(m => m.ClientUrls.Take(1)));
        healthy.RemoveAll(member => EtcdMembership.Text(member.Status.ClusterId) != record.Cluster);
        var size = new QuorumSize(voters.Count, healthy.Count);
        if (!size.Holds)
            throw NoQuorum($"without it {size.Healthy} of {size.Voters} members are healthy, and {size.AreNeeded}");
        return new OtherMembers(like.For(healthy.Select(member => member.Url)), own, healthy, size.Needed);

        async Task<List<(Uri Url, EtcdStatus Status)>> AskAsync(IEnumerable<string> urls)
        {
            var answers = await Task.WhenAll(
                urls.Select(url => new Uri(url)).Select(async url => (Url: url, Status: await EtcdMembership.AskAsync(like, url, cancel)))
            );
            return [.. answers.Where(a => a.Status is { Leader: not 0, IsLearner: false }).Select(a => (a.Url, a.Status!))];
        }
    }

    public void Dispose() => Etcd.Dispose();

    private static ClusterException NoQuorum(string why) =>
        new(why) { Hint = "if the quorum is lost for good: ballast etcd recover, or ballast etcd snapshot restore" };
}
