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
/// Per-zone eviction rate limits. Eviction slows or stops in a disrupted zone, where a network fault is likelier than node failures. It
/// stops everywhere if no zone has a ready node, because then this controller is probably the one cut off.
/// </summary>
internal sealed class ZoneEvictions(ControllerManagerOptions options, TimeProvider time)
{
    private readonly Dictionary<string, (double Tokens, long At)> _buckets = [];
    private Dictionary<string, (ZoneState State, int Nodes)> _zones = [];
    private long? _noneReadyAt;
    private long _disruptedAt = time.GetTimestamp(); // A new leader does not know what has just ended.

    /// <summary>No zone has a ready, responsive node.</summary>
    private bool IsMasterDisruption => _zones.Count > 0 && _zones.Values.All(z => z.State == ZoneState.FullDisruption);

    /// <summary>
    /// No zone has a ready, responsive node, or had none a moment ago, so no eviction may start. Nodes that were cut off together do not
    /// return in the same second. If heartbeats were only late, the wait is short, or repeated delays would keep a dead node
    /// from being drained.
    /// </summary>
    public bool IsOnHold =>
        time.GetElapsedTime(_disruptedAt) < options.NodeMonitorGracePeriod / 4
        || (_noneReadyAt is { } at && time.GetElapsedTime(at) < options.NodeMonitorGracePeriod)
        || IsMasterDisruption;

    /// <summary>
    /// No node's conditions say Ready, so evictions already started are cancelled too. Late heartbeats alone do not do that: repeated short
    /// delays would keep a dead node from ever being drained.
    /// </summary>
    public bool IsNoneReady { get; private set; }

    /// <summary>Control planes do not count: their heartbeats say nothing of the others' network, and they take no pods.</summary>
    public static IReadOnlyList<V1Node> Counted(IReadOnlyList<V1Node> nodes) =>
        nodes.Where(n => !n.IsReserved && n.GetLabel("node.kubernetes.io/exclude-disruption") is null).ToList() is [_, ..] workers
            ? workers
            : nodes;

    /// <param name="isHeard">
    /// False for a node whose heartbeat is late, though not late enough for it to be marked Unknown: nodes that are cut off
    /// together are lost together.
    /// </param>
    public void Observe(IReadOnlyList<V1Node> nodes, Func<V1Node, bool> isHeard)
    {
        var counted = Counted(nodes);
        IsNoneReady = !counted.Any(n => n.IsReady);
        _zones = counted
            .GroupBy(ZoneOf)
            .ToDictionary(
                g => g.Key,
                g =>
                {
                    var ready = g.Count(n => n.IsReady && isHeard(n));
                    var all = g.Count();
                    return (StateOf(ready, all - ready, options), all);
                }
            );
        if (IsMasterDisruption)
            _disruptedAt = time.GetTimestamp();
        if (IsMasterDisruption && IsNoneReady)
            _noneReadyAt = _disruptedAt;
    }

    /// <summary>Takes an eviction token for one node; false if the zone is rate limited.</summary>
    public bool TryTake(V1Node node)
    {
        var zone = ZoneOf(node);
        var now = time.GetTimestamp();
        var (tokens, at) = _buckets.GetValueOrDefault(zone, (1, now));
        tokens = Math.Min(1, tokens + time.GetElapsedTime(at, now).TotalSeconds * Rate(zone));
        var taken = !IsOnHold && Rate(zone) > 0 && tokens >= 1;
        _buckets[zone] = (taken ? tokens - 1 : tokens, now);
        return taken;
    }

    private double Rate(string zone) =>
        _zones.GetValueOrDefault(zone) switch
        {
            (ZoneState.PartialDisruption, var nodes) => nodes > options.LargeClusterSizeThreshold ? options.SecondaryNodeEvictionRate : 0,
            _ => options.NodeEvictionRate,
        };

    public static ZoneState StateOf(int ready, int notReady, ControllerManagerOptions options)
    {
        if (ready == 0 && notReady > 0)
            return ZoneState.FullDisruption;
        if (notReady > 2 && (double)notReady / (ready + notReady) >= options.UnhealthyZoneThreshold)
            return ZoneState.PartialDisruption;
        return ZoneState.Normal;
    }

    /// <summary><c>REGION:ZONE</c>; empty for a node that has neither.</summary>
    public static string ZoneOf(V1Node node)
    {
        var region = Label(node, "topology.kubernetes.io/region");
        var zone = Label(node, "topology.kubernetes.io/zone");
        return region.Length == 0 && zone.Length == 0 ? "" : $"{region}:{zone}";
    }

    private static string Label(V1Node node, string key) =>
        node.Metadata.Labels is { } labels && labels.TryGetValue(key, out var value) ? value : "";
}
