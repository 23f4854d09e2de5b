using Ballast.Admin.Status;

namespace Ballast.Monitoring.Doctor.Checks;

/// <summary>Writes wait for the disks and the network of a majority, so they show when either is slow.</summary>
internal sealed class EtcdLatencyCheck : ICheck
{
    public const string Sum = "etcd_request_duration_seconds_sum";
    public const string Count = "etcd_request_duration_seconds_count";
    public const string Bucket = "etcd_request_duration_seconds_bucket";

    /// <summary>Between two scrapes. Two leaders renew their leases four times in it, so even an idle cluster has writes.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromSeconds(4);

    private const int SlowMilliseconds = 100;
    private const string SlowBound = "0.1";
    private const int EnoughRecentWrites = 3;

    /// <summary>Until then, the burst of writes at start-up dominates the mean.</summary>
    private const int EnoughWrites = 5000;

    public string Name => HealthChecks.EtcdLatency;

    public string Passed => "writes to etcd are fast";

    public IEnumerable<Finding> Run(ClusterFacts cluster)
    {
        var each = cluster.Answering.Select(server => (server.Url, All: Increase(server, Count), Fast: Increase(server, Bucket))).ToList();
        var recent = each.Sum(server => server.All);
        var fast = each.Sum(server => server.Fast);
        var writes = Total(cluster.Samples(Count));
        var mean = 1000 * Total(cluster.Samples(Sum)) / Math.Max(1, writes);
        var overall = $"the mean of {writes:0} writes since the API servers started is {mean:0} ms";
        // The mean of months hides a disk that became slow today.
        if (recent >= EnoughRecentWrites && fast < recent / 2)
            return [Slow($"{recent - fast:0} of the last {recent:0} writes took over {SlowMilliseconds} ms")];
        if (each.Find(server => server.All >= EnoughRecentWrites && server.Fast < server.All / 2) is { Url: not null } one)
            return [Slow($"{one.All - one.Fast:0} of the last {one.All:0} writes of {one.Url.Authority} took over {SlowMilliseconds} ms")];
        if (writes == 0)
            return [new(Severity.Unknown, $"the API servers report no writes in {Count}")];
        if (mean <= SlowMilliseconds)
            return [new(Severity.Ok, $"a write to etcd takes {mean:0} ms on average")];
        if (recent >= EnoughRecentWrites)
            return [new(Severity.Advice, "etcd is fast now, but has been slow", overall, cluster.Remedies.EtcdHealth)];
        return writes >= EnoughWrites
            ? [Slow(overall)]
            : [new(Severity.Advice, "etcd has been slow, perhaps only at start-up", overall, cluster.Remedies.EtcdHealth)];

        Finding Slow(string evidence) =>
            new(Severity.Warning, "etcd is slow: check its disks and network", evidence, cluster.Remedies.EtcdHealth);
    }

    private static double Increase(ServerFacts server, string name) =>
        server.LaterMetrics is { } later
            ? Math.Max(0, Total(later.Where(s => s.Name == name)) - Total(server.Metrics.Value.Where(s => s.Name == name)))
            : 0;

    private static double Total(IEnumerable<MetricSample> samples) =>
        samples.Where(s => s["operation"] is "create" or "update" or "delete" && s["le"] is "" or SlowBound).Sum(s => s.Value);
}
