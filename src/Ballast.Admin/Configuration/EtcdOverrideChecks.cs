using Ballast.ComponentBase.Commands;
using Ballast.Etcd;

namespace Ballast.Admin.Configuration;

/// <summary>Changes that would break a cluster whose API servers have <c>--etcd-servers-overrides</c>.</summary>
internal static class EtcdOverrideChecks
{
    private const string Flag = EtcdOverride.Flag;

    /// <summary>Why no API server would start with this value; null if it would.</summary>
    public static string? ProblemOf(string value)
    {
        try
        {
            _ = Parse(value);
            return null;
        }
        catch (UsageException mistyped)
        {
            return mistyped.Message;
        }
    }

    /// <summary>Members may come and go: while one stays, it is the same etcd.</summary>
    public static void RefuseMovingLeases(ClusterConfiguration current, ClusterConfiguration wanted)
    {
        if (ProblemOf(ValueIn(wanted)) is { } problem)
            throw new ClusterException(problem, 2);
        var before = LeaseServers(current);
        var after = LeaseServers(wanted);
        if (before.Count + after.Count > 0 && !before.Overlaps(after))
            throw new ClusterException(
                $"{Flag} cannot move the Leases of an existing cluster: during the rollout, its API servers would elect two leaders",
                2
            );
    }

    public static void RefuseNewEtcdCa(ClusterConfiguration cluster)
    {
        if (ValueIn(cluster).Length > 0)
            throw new ClusterException($"the CA of etcd cannot be replaced: the members in {Flag} would keep the old one", 2);
    }

    private static HashSet<Uri> LeaseServers(ClusterConfiguration cluster) =>
        [.. Entries(cluster).Where(entry => entry.Prefix == EtcdOverride.Leases).SelectMany(entry => entry.Servers)];

    /// <summary>Without mistyped ones: one that is stored must not block its own correction.</summary>
    private static IEnumerable<EtcdOverride> Entries(ClusterConfiguration cluster) =>
        ValueIn(cluster).Split(',').Where(entry => ProblemOf(entry) is null).SelectMany(Parse);

    private static string ValueIn(ClusterConfiguration cluster) =>
        string.Join(',', cluster.ApiServerArguments.Where(flag => flag.Key == Flag).Select(flag => flag.Value));

    private static IReadOnlyList<EtcdOverride> Parse(string value) =>
        EtcdOverride.Parse(value.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries));
}
