using Ballast.Client.Fencing;
using Ballast.Client.Informers;
using Ballast.Client.Nodes;
using Ballast.ControllerManager.Nodes;
using k8s.Models;

namespace Ballast.ControllerManager.Fencing;

/// <summary>
/// Chooses the peers of a node: workers, which are still there when the control planes are not, and in other zones, which are still
/// there to report when its own is not. Not safe for concurrent use.
/// </summary>
internal sealed class PeerChoice
{
    private readonly Store<V1Node> _nodes;
    private readonly Random _random;
    private readonly Dictionary<string, (int Topology, string Peers)> _chosen = [];

    /// <summary>Counts the changes of nodes that may change a choice.</summary>
    private int _topology;

    public PeerChoice(Informer<V1Node> nodes, Random random)
    {
        _nodes = nodes.Store;
        _random = random;
        nodes.AddHandler(
            added: _ => Interlocked.Increment(ref _topology),
            updated: (was, now) =>
            {
                if (Summary(was) != Summary(now))
                    Interlocked.Increment(ref _topology);
            },
            deleted: _ => Interlocked.Increment(ref _topology)
        );
    }

    /// <summary>The value of <see cref="FencingMarks.PeersAnnotation"/>; empty if there is nobody. Peers that still serve stay.</summary>
    public string For(V1Node node)
    {
        var topology = Volatile.Read(ref _topology);
        if (_chosen.TryGetValue(node.Name(), out var chosen) && chosen.Topology == topology)
            return chosen.Peers;

        var peers = string.Join(',', Choose(node));
        _chosen[node.Name()] = (topology, peers);
        return peers;
    }

    public void KeepOnly(IReadOnlyList<V1Node> nodes)
    {
        foreach (var gone in _chosen.Keys.Except(nodes.Select(node => node.Name())).ToList())
            _chosen.Remove(gone);
    }

    private static (bool, bool, string, KubeletAddress?) Summary(V1Node node) =>
        (node.IsReady, IsWorker(node), ZoneEvictions.ZoneOf(node), KubeletAddress.Of(node));

    private static bool IsWorker(V1Node node) => node.GetLabel("node-role.kubernetes.io/control-plane") is null;

    private IEnumerable<KubeletAddress> Choose(V1Node node)
    {
        var current = FencingMarks.PeersOf(node);
        if (current.Count(StillServes) == FencingMarks.MostPeers)
            return current;

        // The current peers first, and the rest at random. Then one from each zone, a second from each zone, and so on.
        var shuffled = Candidates(node).OrderBy(other => current.Any(peer => peer.Node == other.Name()) ? -1 : _random.Next());
        var numberedInZone = shuffled.GroupBy(ZoneEvictions.ZoneOf).SelectMany(zone => zone.Index());
        var chosen = numberedInZone.OrderBy(other => other.Index).Take(FencingMarks.MostPeers);
        return chosen.Select(other => KubeletAddress.Of(other.Item)!).OrderBy(peer => peer.Node, StringComparer.Ordinal);
    }

    private bool StillServes(KubeletAddress peer)
    {
        var node = _nodes.Get("", peer.Node);
        return node is not null && node.IsReady && IsWorker(node) && KubeletAddress.Of(node) == peer;
    }

    private List<V1Node> Candidates(V1Node node)
    {
        var candidates = _nodes
            .List()
            .Where(other => other.Name() != node.Name() && other.IsReady && KubeletAddress.Of(other) is not null)
            .ToList();

        // With control planes as peers, a node would stop its pods whenever the control plane is down. Only in a cluster that has nothing
        // else is that no loss: the node is then down with them.
        if (IsWorker(node) || candidates.Exists(IsWorker))
            candidates = candidates.FindAll(IsWorker);

        var inOtherZones = candidates.FindAll(other => ZoneEvictions.ZoneOf(other) != ZoneEvictions.ZoneOf(node));
        return inOtherZones.Count > 0 ? inOtherZones : candidates;
    }
}
