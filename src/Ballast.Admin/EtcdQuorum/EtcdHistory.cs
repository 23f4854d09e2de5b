using Ballast.Admin.Files;
using Ballast.Admin.Hosts;
using Ballast.Etcd;

namespace Ballast.Admin.EtcdQuorum;

/// <summary>What one member with a leader believes. A reverted disk can bring back a quorum that knows nothing of today's.</summary>
/// <param name="Members">The ids of all that it lists.</param>
public sealed record EtcdHistory(ulong Cluster, ulong Leader, long Revision, IReadOnlyList<ulong> Members)
{
    public const string SplitSummary = "etcd has two histories";
    public const string SplitRemedy = "switch off the side that was reverted or left behind, and keep its disk";

    /// <summary>Null if the member has no leader, or does not tell.</summary>
    public static async Task<EtcdHistory?> AskAsync(EtcdClient etcd, Uri member, CancellationToken cancel)
    {
        using var only = etcd.For([member]);
        try
        {
            return await only.Maintenance.StatusAsync(member, cancel) is { Leader: not 0, IsLearner: false } status
                ? new(
                    status.ClusterId,
                    status.Leader,
                    status.Revision,
                    [.. (await only.Members.ListAsync(cancel)).Select(listed => listed.Id)]
                )
                : null;
        }
        catch (EtcdException)
        {
            return null; // An unresponsive member is reported as such, and is evidence of nothing.
        }
    }

    /// <summary>Of a host's own member; null also if it has none, or lacks the certificate to ask it.</summary>
    public static async Task<EtcdHistory?> OnAsync(Host host, TimeProvider time, CancellationToken cancel)
    {
        var tls = ClusterEtcd.TlsOf(host.Paths);
        if (new[] { host.Paths.Manifest("etcd"), tls.CaFile, tls.CertFile, tls.KeyFile }.Any(FileChecks.IsMissing))
            return null;
        using var etcd = ClusterEtcd.Connect([host], time);
        return await AskAsync(etcd, etcd.Endpoints[0], cancel);
    }

    /// <summary>Names each side; null if there is one. Two leaders alone are no evidence: an election has those for a moment.</summary>
    public static string? Split(IEnumerable<(string Host, EtcdHistory? History)> answers)
    {
        var sides = answers
            .Where(answer => answer.History is not null)
            .GroupBy(answer => (answer.History!.Cluster, answer.History.Leader))
            .ToList();
        var isSplit = sides.Exists(one =>
            sides.Exists(other =>
                other != one
                && (other.Key.Cluster != one.Key.Cluster || !one.Any(answer => answer.History!.Members.Contains(other.Key.Leader)))
            )
        );
        return isSplit
            ? string.Join(
                "; ",
                sides.Select(side =>
                    $"{string.Join(", ", side.Select(answer => answer.Host))} at revision {side.Max(answer => answer.History!.Revision)}"
                )
            )
            : null;
    }
}
