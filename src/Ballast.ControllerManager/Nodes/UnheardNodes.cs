using Ballast.Client.Nodes;
using k8s.Models;

namespace Ballast.ControllerManager.Nodes;

/// <summary>
/// Tells when the control plane is the deaf one: many nodes are late at once, and their hosts answer. Their pods most likely serve, so
/// users would lose by every step against them. A host that does not answer is judged as ever. Only passes use this.
/// </summary>
/// <param name="grace">How long the last of them are spared after the others have returned.</param>
internal sealed class UnheardNodes(IKubelets kubelets, TimeSpan grace, TimeProvider time)
{
    private const int MostProbes = 512;

    /// <summary>The overload that delays heartbeats loses probes too.</summary>
    private const int MissesOfALostHost = 3;

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan BetweenProbes = TimeSpan.FromSeconds(10);

    private Dictionary<string, LateHost> _late = []; // by uid
    private long? _manyAt;

    /// <summary>Many have answered their last probe, so the network to the nodes is not lost.</summary>
    public bool AreAnswering { get; private set; }

    private bool AreMany => _manyAt is { } at && time.GetElapsedTime(at) < grace;

    public bool Contains(V1Node node) => AreMany && _late.GetValueOrDefault(node.Uid())?.Misses < MissesOfALostHost;

    /// <summary>Call it in every pass. It waits for no probe: the next pass has their results.</summary>
    public void Observe(IReadOnlyList<V1Node> nodes, Func<V1Node, bool> isHeard, CancellationToken cancel)
    {
        // A node that has been judged had a trouble of its own.
        var late = nodes.Where(n => (n.IsUnknown ? n.IsUnheard : !isHeard(n)) && KubeletAddress.Of(n) is not null).ToList();
        _late = late.ToDictionary(n => n.Uid(), n => _late.GetValueOrDefault(n.Uid()) ?? new() { HasAnswered = n.IsUnheard });
        foreach (var host in _late.Values)
            host.TakeResult();
        // Half as many keep it up, or the loss of one host would turn against all the others.
        var weight = late.Exists(node => node.IsUnheard) ? 2 : 1;
        AreAnswering = IsMany(weight * _late.Values.Count(host => host is { HasAnswered: true, Misses: 0 }), nodes);
        if (AreAnswering)
            _manyAt = time.GetTimestamp();
        if (AreMany || IsMany(late.Count, nodes))
            Probe(late, cancel);
    }

    private static bool IsMany(int count, IReadOnlyList<V1Node> nodes) =>
        NodeHealth.IsHerd(count, nodes.Count) || (count > 2 && 2 * count >= nodes.Count);

    private void Probe(List<V1Node> late, CancellationToken cancel)
    {
        var due =
            from node in late
            let host = _late[node.Uid()]
            where host.Probe is null && (host.ProbedAt is not { } at || host.Misses > 0 || time.GetElapsedTime(at) >= BetweenProbes)
            orderby host.ProbedAt
            select (node, host);
        foreach (var (node, host) in due.Take(MostProbes - _late.Values.Count(host => host.Probe is not null)))
            (host.Probe, host.ProbedAt) = (kubelets.ProbeAsync(KubeletAddress.Of(node)!, ProbeTimeout, cancel), time.GetTimestamp());
    }

    private sealed class LateHost
    {
        public Task<bool>? Probe { get; set; }

        public long? ProbedAt { get; set; }

        public bool HasAnswered { get; set; }

        public int Misses { get; private set; }

        public void TakeResult()
        {
            if (Probe is not { IsCompleted: true })
                return;
            (HasAnswered, Misses) = Probe.GetAwaiter().GetResult() ? (true, 0) : (HasAnswered, Misses + 1);
            Probe = null;
        }
    }
}
