using Ballast.Client.Informers;
using Ballast.Client.Nodes;
using k8s.Models;

namespace Ballast.ControllerManager.Nodes;

/// <summary>
/// Tells when the control plane is the deaf one: many nodes are late at once, and their kubelets vouch for their pods. Users would
/// lose by every step against those. A host whose kernel alone answers is judged as ever. Only passes use this.
/// </summary>
/// <param name="grace">How long the last of them are spared after the others have returned.</param>
internal sealed class UnheardNodes(IKubelets kubelets, IIndex<V1Pod> podsByNode, TimeSpan grace, TimeProvider time)
{
    private const int MostProbes = 512;

    /// <summary>The overload that delays heartbeats loses probes too.</summary>
    private const int MissesOfALostHost = 3;

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan BetweenProbes = TimeSpan.FromSeconds(10);

    /// <summary>If other workers are heard for so long, the control plane is not deaf.</summary>
    private static readonly TimeSpan LongestSparing = TimeSpan.FromMinutes(5);

    private Dictionary<string, long> _heardSince = []; // of workers, by uid
    private bool _areOthersHeard;
    private Dictionary<string, LateHost> _late = []; // by uid
    private long? _manyAt;

    /// <summary>Many have answered their last probe, so the network to the nodes is not lost.</summary>
    public bool AreAnswering { get; private set; }

    private bool AreMany => _manyAt is { } at && time.GetElapsedTime(at) < grace;

    public bool Contains(V1Node node) =>
        AreMany
        && _late.GetValueOrDefault(node.Uid()) is { Misses: < MissesOfALostHost } host
        && !(_areOthersHeard && time.GetElapsedTime(host.LateSince) >= LongestSparing)
        && !HasLostAllPods(node);

    /// <summary>The pods that run by the API's account, and do not serve by their kubelet's.</summary>
    public IEnumerable<V1Pod> LostPodsOf(V1Node node) =>
        _late.GetValueOrDefault(node.Uid()) is { } host ? RunningOn(node).Where(host.HasLost) : [];

    /// <summary>Call it in every pass. It waits for no probe: the next pass has their results.</summary>
    public void Observe(IReadOnlyList<V1Node> nodes, Func<V1Node, bool> isHeard, CancellationToken cancel)
    {
        // A node that has been judged had a trouble of its own.
        var late = nodes.Where(n => (n.IsUnknown ? n.IsUnheard : !isHeard(n)) && KubeletAddress.Of(n) is not null).ToList();
        _late = late.ToDictionary(
            n => n.Uid(),
            n => _late.GetValueOrDefault(n.Uid()) ?? new(time.GetTimestamp()) { HasAnswered = n.IsUnheard }
        );
        ObserveOthers(ZoneEvictions.Counted(nodes), isHeard);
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

    /// <summary>It takes a tenth of them: in an overload, a few are lucky.</summary>
    private void ObserveOthers(IReadOnlyList<V1Node> workers, Func<V1Node, bool> isHeard)
    {
        _heardSince = workers.Where(isHeard).ToDictionary(n => n.Uid(), n => _heardSince.GetValueOrDefault(n.Uid(), time.GetTimestamp()));
        _areOthersHeard = 10 * _heardSince.Values.Count(since => time.GetElapsedTime(since) >= LongestSparing) >= workers.Count;
    }

    private bool HasLostAllPods(V1Node node) => LostPodsOf(node).Count() is > 0 and var lost && lost == RunningOn(node).Count();

    /// <summary>Static pods are left out: they start without the API, and their kubelet knows them by other uids.</summary>
    private IEnumerable<V1Pod> RunningOn(V1Node node) =>
        podsByNode[node.Name()].Where(pod => pod.Status?.Phase == "Running" && pod.GetAnnotation("kubernetes.io/config.mirror") is null);

    private void Probe(List<V1Node> late, CancellationToken cancel)
    {
        var due =
            from node in late
            let host = _late[node.Uid()]
            where host.Probe is null && (host.ProbedAt is not { } at || host.Misses > 0 || time.GetElapsedTime(at) >= BetweenProbes)
            orderby host.ProbedAt
            select (node, host);
        foreach (var (node, host) in due.Take(MostProbes - _late.Values.Count(host => host.Probe is not null)))
        {
            host.Probe = AskAsync(KubeletAddress.Of(node)!, cancel);
            host.ProbedAt = time.GetTimestamp();
        }
    }

    /// <summary>A host that is off does not get the time that a slow kubelet does.</summary>
    private async Task<ServingPods?> AskAsync(KubeletAddress node, CancellationToken cancel) =>
        await kubelets.ProbeAsync(node, ProbeTimeout, cancel) ? await kubelets.ServingPodsAsync(node, cancel) : null;

    private sealed class LateHost(long lateSince)
    {
        /// <summary>The overload makes pods fail their probes for a moment, and their kubelet could not take our mark back.</summary>
        private const int AnswersForALostPod = 3;

        private ServingPods[] _answers = [];

        public long LateSince => lateSince;

        public Task<ServingPods?>? Probe { get; set; }

        public long? ProbedAt { get; set; }

        public bool HasAnswered { get; set; }

        public int Misses { get; private set; }

        public bool HasLost(V1Pod pod) => _answers.Count(answer => !answer.Contains(pod.Uid())) == AnswersForALostPod;

        public void TakeResult()
        {
            if (Probe is not { IsCompleted: true })
                return;
            if (Probe.GetAwaiter().GetResult() is { } answer)
                (HasAnswered, Misses, _answers) = (true, 0, [.. _answers.TakeLast(AnswersForALostPod - 1), answer]);
            else
                Misses++;
            Probe = null;
        }
    }
}
