namespace Ballast.Client.Remediation;

/// <summary>Something that the cluster does to heal itself, and how often it may.</summary>
/// <param name="Name">The reason of its event, and the label of its metric.</param>
/// <param name="Limit">The most that begin within <paramref name="Window"/>, in the whole cluster.</param>
public sealed record RemediationKind(string Name, int Limit, TimeSpan Window)
{
    public static readonly RemediationKind LeaderTakeover = new(nameof(LeaderTakeover), 6, TimeSpan.FromMinutes(5));

    public static readonly RemediationKind NodeEviction = new(nameof(NodeEviction), 50, TimeSpan.FromMinutes(10));

    public static readonly RemediationKind NodeFencing = new(nameof(NodeFencing), 50, TimeSpan.FromMinutes(10));

    public static readonly RemediationKind EtcdMemberReplacement = new(nameof(EtcdMemberReplacement), 3, TimeSpan.FromHours(1));

    public static readonly RemediationKind EtcdDefragmentation = new(nameof(EtcdDefragmentation), 7, TimeSpan.FromHours(1));

    public static IReadOnlyList<RemediationKind> All { get; } =
    [LeaderTakeover, NodeEviction, NodeFencing, EtcdMemberReplacement, EtcdDefragmentation];
}
