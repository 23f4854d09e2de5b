using Ballast.Client.Informers;
using Ballast.Client.Nodes;
using k8s.Models;
using Prometheus;

namespace Ballast.ControllerManager.Nodes;

/// <summary>The health of zones, and what the node lifecycle controller does about it.</summary>
internal sealed class NodeMetrics
{
    public NodeMetrics(ControllerMetrics metrics, Store<V1Node> nodes)
    {
        Evictions = metrics.Counter("node_collector_evictions_total", "Number of nodes that were tainted for eviction.", "zone");
        Rounds = metrics.Histogram(
            "node_collector_update_all_nodes_health_duration_seconds",
            "How long it took to judge all nodes.",
            Histogram.ExponentialBuckets(0.01, 4, 8)
        );
        Judgements = metrics.Histogram(
            "node_collector_update_node_health_duration_seconds",
            "How long it took to judge one node.",
            Histogram.ExponentialBuckets(0.001, 4, 8)
        );
        PerZone("node_collector_zone_size", "Number of nodes.", zone => zone.Count());
        PerZone("node_collector_unhealthy_nodes_in_zone", "Number of nodes that are not ready.", zone => zone.Count(n => !n.IsReady));
        PerZone(
            "ballast_unheard_nodes",
            "Number of nodes without heartbeats whose pods are left alone, because there are many and their hosts answer.",
            zone => zone.Count(n => n.IsUnheard)
        );
        PerZone("node_collector_zone_health", "Percentage of nodes that are ready.", zone => zone.Average(n => n.IsReady ? 100 : 0));

        void PerZone(string name, string help, Func<IEnumerable<V1Node>, double> read) =>
            metrics.Gauge(name, help, ["zone"], () =>
                nodes.List().GroupBy(ZoneEvictions.ZoneOf).Select(zone => new Sample(read(zone), zone.Key))
            );
    }

    public Counter Evictions { get; }

    public Histogram Rounds { get; }

    public Histogram Judgements { get; }
}
