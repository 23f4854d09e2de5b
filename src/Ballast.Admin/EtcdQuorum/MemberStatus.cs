namespace Ballast.Admin.EtcdQuorum;

/// <summary>One member as it is seen from outside.</summary>
/// <param name="Id">As etcdctl prints it, in hexadecimal.</param>
/// <param name="Name">Empty until it has started for the first time.</param>
/// <param name="PeerUrl">Where the others reach it.</param>
/// <param name="ClientUrl">Where clients reach it; empty until it has started.</param>
/// <param name="Learner">Whether it is a non-voting member.</param>
/// <param name="Healthy">Answers, and knows a leader.</param>
/// <param name="Leader">Leads.</param>
/// <param name="Version">etcd's.</param>
/// <param name="Revision">Its last applied revision.</param>
/// <param name="DatabaseBytes">On disk.</param>
/// <param name="InUseBytes">What would be left on disk after a defragmentation.</param>
/// <param name="Error">Why it is not healthy.</param>
public sealed record MemberStatus(
    string Id,
    string Name,
    string PeerUrl,
    string ClientUrl,
    bool Learner,
    bool Healthy,
    bool Leader,
    string Version,
    long Revision,
    long DatabaseBytes,
    long InUseBytes,
    string Error
)
{
    /// <summary>For people: the name, or if it has none yet, the peer URL.</summary>
    public string Called => Name.Length > 0 ? Name : PeerUrl;

    /// <summary>
    /// A larger lag cannot be explained by writes between two members' responses. The member is catching up and cannot yet
    /// serve a quorum promptly.
    /// </summary>
    private const long MostRevisionsBehind = 1000;

    /// <summary>Why no other member may be taken out of service: one is unresponsive or far behind. Null if all are healthy.</summary>
    /// <param name="members">All members.</param>
    /// <param name="which">The members that must be healthy.</param>
    public static string? Problem(IReadOnlyList<MemberStatus> members, Func<MemberStatus, bool> which)
    {
        if (members.FirstOrDefault(m => which(m) && !m.Healthy) is { } unhealthy)
            return $"the etcd member {unhealthy.Called} is not healthy: {unhealthy.Error}";
        var newest = members.Max(m => m.Revision);
        return members.FirstOrDefault(m => which(m) && newest - m.Revision > MostRevisionsBehind) is { } late
            ? $"the etcd member {late.Called} is {newest - late.Revision} revisions behind"
            : null;
    }
}
