using Ballast.Proxy.Kernel;
using Ballast.Proxy.Services;
using Prometheus;

namespace Ballast.Proxy;

/// <summary>Upstream's metrics. One transaction writes both IP families here, so each sync is recorded for both.</summary>
internal static class ProxyMetrics
{
    private const string Rules = "kubeproxy_sync_proxy_rules";
    private const string Family = "ip_family";
    private static readonly string[] Families = ["IPv4", "IPv6"];

    private static readonly Histogram AnySync = Seconds(Rules, "How long a sync of the rules takes.", 15);
    private static readonly Histogram FullSync = Seconds("kubeproxy_sync_full_proxy_rules", "How long writing all rules takes.", 15);
    private static readonly Histogram PartialSync = Seconds("kubeproxy_sync_partial_proxy_rules", "How long writing a change takes.", 15);
    private static readonly Histogram Programming = Seconds("kubeproxy_network_programming", "From a pod's change to the rules.", 19);
    private static readonly Gauge LastSync = Metrics.CreateGauge(
        $"{Rules}_last_timestamp_seconds",
        "When the rules were last synced.",
        Family
    );
    private static readonly Gauge LastQueued = Metrics.CreateGauge(
        $"{Rules}_last_queued_timestamp_seconds",
        "When a sync was last asked for.",
        Family
    );
    private static readonly Counter Failures = Metrics.CreateCounter(
        $"{Rules}_nftables_sync_failures_total",
        "Transactions that failed.",
        Family
    );
    private static readonly Gauge NoLocalEndpoints = Metrics.CreateGauge(
        $"{Rules}_no_local_endpoints_total",
        "Service ports with the traffic policy Local whose endpoints are all on other nodes.",
        "traffic_policy",
        Family
    );

    private static readonly Gauge TunnelDown = Metrics.CreateGauge(
        "kubeproxy_wireguard_tunnel_down",
        "1 for each node that answers, but not through WireGuard.",
        "peer"
    );

    public static ChangeMetrics ServiceChanges { get; } = new($"{Rules}_service_changes", "Changes of Services");

    public static ChangeMetrics EndpointChanges { get; } = new($"{Rules}_endpoint_changes", "Changes of EndpointSlices");

    public static Counter DeletedFlows { get; } =
        Metrics.CreateCounter("kubeproxy_conntrack_reconciler_deleted_entries_total", "Stale conntrack entries deleted.", Family);

    public static Counter ResetConnections { get; } =
        Metrics.CreateCounter("kubeproxy_apiserver_connections_reset_total", "Connections to an ejected API server that were reset.");

    public static Counter Healthz { get; } = Metrics.CreateCounter("kubeproxy_proxy_healthz_total", "Answers of /healthz.", "code");

    public static Counter Livez { get; } = Metrics.CreateCounter("kubeproxy_proxy_livez_total", "Answers of /livez.", "code");

    public static Counter Repairs { get; } =
        Metrics.CreateCounter("kubeproxy_network_repairs_total", "What was put back after another program had changed it.", "kind");

    public static Gauge NetworkFailing { get; } =
        Metrics.CreateGauge("kubeproxy_network_failing", "1 while the node's network has a fault that cannot be repaired.");

    public static void TunnelsDown(IReadOnlyList<string> peers)
    {
        foreach (var mended in TunnelDown.GetAllLabelValues().Select(labels => labels[0]).Except(peers).ToList())
            TunnelDown.RemoveLabelled(mended);
        foreach (var peer in peers)
            TunnelDown.WithLabels(peer).Set(1);
    }

    public static void Queued(DateTimeOffset now)
    {
        foreach (var family in Families)
            LastQueued.WithLabels(family).SetToTimeUtc(now);
    }

    public static void Syncing()
    {
        ServiceChanges.TakePending();
        EndpointChanges.TakePending();
    }

    /// <summary>Records that the frontends of one Service have changed.</summary>
    public static void Replaced(IEnumerable<Frontend> before, IEnumerable<Frontend> after)
    {
        Count(before, -1);
        Count(after, 1);

        static void Count(IEnumerable<Frontend> frontends, int step)
        {
            // The frontends of one port share their list of serving endpoints.
            var stranded = frontends.Where(f => f.Serving.Count > 0 && (f.ExternalEndpoints ?? f.Endpoints).Count == 0);
            foreach (var port in stranded.DistinctBy(f => (f.Serving, f.IsExternal)))
                NoLocalEndpoints.WithLabels(port.IsExternal ? "external" : "internal", $"IPv{port.Destination.Family.Version}").Inc(step);
        }
    }

    public static void Synced(bool full, TimeSpan took, DateTimeOffset now, IReadOnlyList<DateTimeOffset> causes)
    {
        foreach (var family in Families)
        {
            AnySync.WithLabels(family).Observe(took.TotalSeconds);
            (full ? FullSync : PartialSync).WithLabels(family).Observe(took.TotalSeconds);
            LastSync.WithLabels(family).SetToTimeUtc(now);
            foreach (var cause in causes)
                Programming.WithLabels(family).Observe(Math.Max(0, (now - cause).TotalSeconds));
        }
    }

    public static async Task<bool> CountFailureAsync(Task<bool> commit)
    {
        try
        {
            return await commit;
        }
        catch (KernelException)
        {
            foreach (var family in Families)
                Failures.WithLabels(family).Inc();
            throw;
        }
    }

    private static Histogram Seconds(string name, string help, int buckets) =>
        Metrics.CreateHistogram(
            $"{name}_duration_seconds",
            help,
            [Family],
            new() { Buckets = Histogram.ExponentialBuckets(0.001, 2, buckets) }
        );
}

/// <summary>Counts the changes of one kind of object.</summary>
internal sealed class ChangeMetrics(string name, string help)
{
    private readonly Counter _total = Metrics.CreateCounter($"{name}_total", $"{help}.");
    private readonly Gauge _pending = Metrics.CreateGauge($"{name}_pending", $"{help} that wait for a sync.");

    public void Add()
    {
        _total.Inc();
        _pending.Inc();
    }

    public void TakePending() => _pending.Set(0);
}
