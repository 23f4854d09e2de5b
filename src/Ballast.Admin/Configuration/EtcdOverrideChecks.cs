namespace Ballast.Admin.Configuration;

/// <summary>Changes that would break a cluster whose API servers have <c>--etcd-servers-overrides</c>.</summary>
internal static class EtcdOverrideChecks
{
    private const string Flag = "etcd-servers-overrides";
    private const string Leases = "coordination.k8s.io/leases#";

    /// <summary>Members may come and go: while one stays, it is the same etcd.</summary>
    public static void RefuseMovingLeases(ClusterConfiguration current, ClusterConfiguration wanted)
    {
        var (before, after) = (LeaseServers(current), LeaseServers(wanted));
        if (before.Count + after.Count > 0 && !before.Overlaps(after))
            throw new ClusterException(
                $"{Flag} cannot move the Leases of an existing cluster: during the rollout, its API servers would elect two leaders",
                2
            );
    }

    public static void RefuseNewEtcdCa(ClusterConfiguration cluster)
    {
        if (Entries(cluster).Any())
            throw new ClusterException($"the CA of etcd cannot be replaced: the members in {Flag} would keep the old one", 2);
    }

    private static HashSet<string> LeaseServers(ClusterConfiguration cluster) =>
        [.. Entries(cluster).Where(e => e.StartsWith(Leases, StringComparison.Ordinal)).SelectMany(e => e[Leases.Length..].Split(';'))];

    private static IEnumerable<string> Entries(ClusterConfiguration cluster) =>
        cluster
            .ApiServerArguments.Where(flag => flag.Key == Flag)
            .SelectMany(flag => flag.Value.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries));
}
