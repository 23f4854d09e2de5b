using System.Collections.Immutable;
using Ballast.ControllerManager.Nodes;
using Ballast.ControllerManager.Options;
using k8s.Models;

namespace Ballast.ControllerManager.DeadNodes;

/// <summary>
/// When many nodes are lost at once, a switch is a likelier cause than their deaths, and the others could not take their pods anyway.
/// So upstream's rule for a disrupted zone holds here too, and also for all zones together. Only a zone that is lost whole is given up.
/// </summary>
/// <remarks>A node stays held until it is back: those that were cut off together do not return in the same second.</remarks>
internal sealed class DisruptionBrake(ControllerManagerOptions options)
{
    private volatile ImmutableHashSet<string> _byCluster = [];
    private volatile ImmutableHashSet<string> _byZone = [];

    public bool Holds(V1Node node) => _byCluster.Contains(node.Uid()) || _byZone.Contains(node.Uid());

    /// <summary>Call it in every pass.</summary>
    public void Observe(IReadOnlyList<V1Node> nodes, Func<V1Node, bool> isLost)
    {
        var counted = ZoneEvictions.Counted(nodes);
        var lostByZone = counted.Where(isLost).ToLookup(ZoneEvictions.ZoneOf, node => node.Uid());
        List<string> lost = [.. lostByZone.SelectMany(zone => zone)];

        // Nodes that were held stay so while they are lost.
        var byCluster = _byCluster.Intersect(lost);
        var byZone = _byZone.Intersect(lost);

        var isClusterDisrupted = ZoneEvictions.StateOf(counted.Count - lost.Count, lost.Count, options) != ZoneState.Normal;
        if (lostByZone.Count > 1 && isClusterDisrupted)
            byCluster = [.. lost];

        foreach (var (zone, size) in lost.Count == 0 ? [] : counted.CountBy(ZoneEvictions.ZoneOf))
        {
            List<string> gone = [.. lostByZone[zone]];
            byZone = ZoneEvictions.StateOf(size - gone.Count, gone.Count, options) switch
            {
                ZoneState.PartialDisruption => byZone.Union(gone),
                ZoneState.FullDisruption => byZone.Except(gone),
                _ => byZone,
            };
        }
        _byCluster = byCluster;
        _byZone = byZone;
    }
}
