using Ballast.ControllerManager.Options;
using k8s.Models;

namespace Ballast.ControllerManager.Nodes;

/// <summary>How a zone is doing.</summary>
internal enum ZoneState
{
    Normal,

    /// <summary>Many of its nodes are not ready.</summary>
    PartialDisruption,

    /// <summary>None of its nodes is ready.</summary>
    FullDisruption,
}

/// <summary>
/// How fast nodes may be emptied, a zone: in a disrupted zone slowly or not at all, because then the network is a likelier cause than
/// the nodes; and nowhere while no zone has a ready node, because then it is likelier this controller that is cut off.
/// </summary>
internal sealed class ZoneEvictions(ControllerManagerOptions options, TimeProvider time)
{
    private readonly Dictionary<string, (double Tokens, long At)> _buckets = [];
    private Dictionary<string, (ZoneState State, int Nodes)> _zones = [];

    /// <summary>No zone has a ready node that is heard: no eviction is to begin.</summary>
    public bool IsMasterDisruption => _zones.Count > 0 && _zones.Values.All(z => z.State == ZoneState.FullDisruption);

    /// <summary>No node is ready, by what their conditions say: the evictions that were begun are taken back, too. A mere silence does not
    /// do that: short ones, again and again, would keep a dead node from ever being emptied.</summary>
    public bool IsNoneReady { get; private set; }

    /// <param name="nodes">All there are. Those that the control plane has for itself do not count: to hear them says nothing of the way
    /// to the others, and they take nobody's pods.</param>
    /// <param name="isHeard">False for a node that has been silent for longer than usual, though not for long enough to be judged: nodes
    /// that are cut off together are lost together.</param>
    public void Observe(IReadOnlyList<V1Node> nodes, Func<V1Node, bool> isHeard)
    {
        var workers = nodes.Where(n => !n.IsReserved && n.GetLabel("node.kubernetes.io/exclude-disruption") is null).ToList();
        var counted = workers.Count > 0 ? workers : nodes;
        IsNoneReady = !counted.Any(n => n.IsReady);
        _zones = counted
            .GroupBy(ZoneOf)
            .ToDictionary(
                g => g.Key,
                g =>
                {
                    var (ready, all) = (g.Count(n => n.IsReady && isHeard(n)), g.Count());
                    return (StateOf(ready, all - ready), all);
                }
            );
    }

    /// <summary>Takes one node's turn; false where the zone's next is not due.</summary>
    public bool TryTake(V1Node node)
    {
        var zone = ZoneOf(node);
        var now = time.GetTimestamp();
        var (tokens, at) = _buckets.GetValueOrDefault(zone, (1, now));
        tokens = Math.Min(1, tokens + time.GetElapsedTime(at, now).TotalSeconds * Rate(zone));
        var taken = !IsMasterDisruption && Rate(zone) > 0 && tokens >= 1;
        _buckets[zone] = (taken ? tokens - 1 : tokens, now);
        return taken;
    }

    private double Rate(string zone) =>
        _zones.GetValueOrDefault(zone) switch
        {
            (ZoneState.PartialDisruption, var nodes) => nodes > options.LargeClusterSizeThreshold ? options.SecondaryNodeEvictionRate : 0,
            _ => options.NodeEvictionRate,
        };

    private ZoneState StateOf(int ready, int notReady) =>
        ready == 0 && notReady > 0 ? ZoneState.FullDisruption
        : notReady > 2 && (double)notReady / (ready + notReady) >= options.UnhealthyZoneThreshold ? ZoneState.PartialDisruption
        : ZoneState.Normal;

    /// <summary><c>REGION:ZONE</c>; empty for a node that has neither.</summary>
    public static string ZoneOf(V1Node node) =>
        $"{Label(node, "topology.kubernetes.io/region")}:{Label(node, "topology.kubernetes.io/zone")}" is var zone and not ":" ? zone : "";

    private static string Label(V1Node node, string key) =>
        node.Metadata.Labels is { } labels && labels.TryGetValue(key, out var value) ? value : "";
}
