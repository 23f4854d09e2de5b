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
    private int _topology;

    public PeerChoice(Informer<V1Node> nodes, Random random)
    {
        _nodes = nodes.Store;
        _random = random;
        nodes.AddHandler(
            _ => Interlocked.Increment(ref _topology),
            (was, now) => Interlocked.Add(ref _topology, Summary(was) == Summary(now) ? 0 : 1),
            _ => Interlocked.Increment(ref _topology)
        );
    }

    /// <summary>The value of <see cref="FencingMarks.PeersAnnotation"/>; empty if there is nobody. Peers that still serve stay.</summary>
    public string For(V1Node node)
    {
        var topology = Volatile.Read(ref _topology);
        if (!_chosen.TryGetValue(node.Name(), out var chosen) || chosen.Topology != topology)
            _chosen[node.Name()] = chosen = (topology, string.Join(',', Choose(node)));
        return chosen.Peers;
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
        var zone = ZoneEvictions.ZoneOf(node);
        if (
            current.Count(peer =>
                _nodes.Get("", peer.Node) is { IsReady: true } other && IsWorker(other) && KubeletAddress.Of(other) == peer
            ) == FencingMarks.MostPeers
        )
            return current;
        var others = _nodes
            .List()
            .Where(other => other.Name() != node.Name() && other.IsReady && KubeletAddress.Of(other) is not null)
            .ToList();
        // Where there are only control planes, a node is away whenever all its peers are.
        var able = IsWorker(node) || others.Exists(IsWorker) ? others.FindAll(IsWorker) : others;
        var elsewhere = able.FindAll(other => ZoneEvictions.ZoneOf(other) != zone);
        return (elsewhere.Count > 0 ? elsewhere : able)
            .OrderBy(other => current.Any(peer => peer.Node == other.Name()) ? -1 : _random.Next())
            .GroupBy(ZoneEvictions.ZoneOf)
            .SelectMany(together => together.Index())
            .OrderBy(other => other.Index)
            .Take(FencingMarks.MostPeers)
            .Select(other => KubeletAddress.Of(other.Item)!)
            .OrderBy(peer => peer.Node, StringComparer.Ordinal);
    }
}
