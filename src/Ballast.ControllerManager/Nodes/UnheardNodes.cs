using Ballast.Client.Informers;
using Ballast.Client.Nodes;
using k8s.Models;

namespace Ballast.ControllerManager.Nodes;

/// <summary>Finds the nodes whose heartbeats are missing because of the control plane, so that their pods are left alone.</summary>
/// <remarks>
/// If the API servers are overloaded, hundreds of nodes may miss their heartbeats while all their pods serve. Marking those pods not ready
/// would take every Service down. So when many nodes are late at once, we ask their kubelets directly which pods serve. A node is spared
/// until its kubelet has missed three probes, or has lost all its pods, or other nodes have been heard for five minutes. A host whose
/// kernel alone answers counts as a miss. Only the controller's passes use this class.
/// </remarks>
/// <param name="grace">How long the last of them are spared after the others have returned.</param>
internal sealed class UnheardNodes(IKubelets kubelets, IIndex<V1Pod> podsByNode, TimeSpan grace, TimeProvider time)
{
    private const int MostProbes = 512;

    /// <summary>The overload that delays heartbeats loses probes too.</summary>
    private const int MissesOfALostHost = 3;

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan BetweenProbes = TimeSpan.FromSeconds(10);

    /// <summary>If other workers are heard for so long, the fault is not the control plane's.</summary>
    private static readonly TimeSpan LongestSparing = TimeSpan.FromMinutes(5);

    /// <summary>Since when each worker has sent its heartbeats in time, by uid.</summary>
    private Dictionary<string, long> _heardSince = [];

    private bool _areOthersHeard;

    /// <summary>By uid.</summary>
    private Dictionary<string, LateHost> _late = [];

    /// <summary>When many late nodes last answered their probes.</summary>
    private long? _manyAt;

    /// <summary>Many have answered their last probe, so the network to the nodes is not lost.</summary>
    public bool AreAnswering { get; private set; }

    private bool AreMany => _manyAt is { } at && time.GetElapsedTime(at) < grace;

    public bool IsSpared(V1Node node)
    {
        if (!AreMany || !_late.TryGetValue(node.Uid(), out var host))
            return false;
        if (host.Misses >= MissesOfALostHost)
            return false;
        if (_areOthersHeard && time.GetElapsedTime(host.LateSince) >= LongestSparing)
            return false;
        return !HasLostAllPods(node);
    }

    /// <summary>The pods that the API lists as running, but that their kubelet says do not serve.</summary>
    public IEnumerable<V1Pod> LostPodsOf(V1Node node) =>
        _late.TryGetValue(node.Uid(), out var host) ? RunningOn(node).Where(host.HasLost) : [];

    /// <summary>Call it in every pass. It waits for no probe: the next pass has their results.</summary>
    public void Observe(IReadOnlyList<V1Node> nodes, Func<V1Node, bool> isHeard, CancellationToken cancel)
    {
        var late = nodes.Where(node => IsLate(node, isHeard) && KubeletAddress.Of(node) is not null).ToList();
        _late = late.ToDictionary(node => node.Uid(), LateHostOf);
        ObserveOthers(ZoneEvictions.Counted(nodes), isHeard);
        foreach (var host in _late.Values)
            host.TakeResult();

        // Once nodes are spared, half as many are enough to go on. Otherwise the loss of one host could end it for all the others.
        var weight = late.Exists(node => node.IsUnheard) ? 2 : 1;
        var answering = _late.Values.Count(host => host.HasAnswered && host.Misses == 0);
        AreAnswering = IsMany(weight * answering, nodes);
        if (AreAnswering)
            _manyAt = time.GetTimestamp();

        if (AreMany || IsMany(late.Count, nodes))
            Probe(late, cancel);
    }

    /// <summary>A node that was marked Unknown without being spared had a fault of its own, and does not count.</summary>
    private static bool IsLate(V1Node node, Func<V1Node, bool> isHeard) => node.IsUnknown ? node.IsUnheard : !isHeard(node);

    /// <summary>A node that an earlier leader has spared has answered that one.</summary>
    private LateHost LateHostOf(V1Node node) =>
        _late.GetValueOrDefault(node.Uid()) ?? new LateHost(time.GetTimestamp()) { HasAnswered = node.IsUnheard };

    private static bool IsMany(int count, IReadOnlyList<V1Node> nodes) =>
        NodeHealth.IsHerd(count, nodes.Count) || (count > 2 && 2 * count >= nodes.Count);

    /// <summary>It takes a tenth of the workers to show that the control plane can hear. In any overload, a few get through.</summary>
    private void ObserveOthers(IReadOnlyList<V1Node> workers, Func<V1Node, bool> isHeard)
    {
        _heardSince = workers.Where(isHeard).ToDictionary(n => n.Uid(), n => _heardSince.GetValueOrDefault(n.Uid(), time.GetTimestamp()));
        var longHeard = _heardSince.Values.Count(since => time.GetElapsedTime(since) >= LongestSparing);
        _areOthersHeard = 10 * longHeard >= workers.Count;
    }

    private bool HasLostAllPods(V1Node node)
    {
        var lost = LostPodsOf(node).Count();
        return lost > 0 && lost == RunningOn(node).Count();
    }

    /// <summary>Static pods are left out: they start without the API, and their kubelet knows them by other uids.</summary>
    private IEnumerable<V1Pod> RunningOn(V1Node node) =>
        podsByNode[node.Name()].Where(pod => pod.Status?.Phase == "Running" && pod.GetAnnotation("kubernetes.io/config.mirror") is null);

    private void Probe(List<V1Node> late, CancellationToken cancel)
    {
        var openProbes = _late.Values.Count(host => host.Probe is not null);
        var due = late.Where(node => IsProbeDue(_late[node.Uid()])).OrderBy(node => _late[node.Uid()].ProbedAt);
        foreach (var node in due.Take(MostProbes - openProbes))
        {
            var host = _late[node.Uid()];
            host.Probe = AskAsync(KubeletAddress.Of(node)!, cancel);
            host.ProbedAt = time.GetTimestamp();
        }
    }

    private bool IsProbeDue(LateHost host)
    {
        if (host.Probe is not null)
            return false;
        return host.ProbedAt is null || host.Misses > 0 || time.GetElapsedTime(host.ProbedAt.Value) >= BetweenProbes;
    }

    /// <summary>The port is probed first, with a short timeout. Only a host that is on gets the time that a slow kubelet needs.</summary>
    private async Task<ServingPods?> AskAsync(KubeletAddress node, CancellationToken cancel)
    {
        if (!await kubelets.ProbeAsync(node, ProbeTimeout, cancel))
            return null;
        return await kubelets.ServingPodsAsync(node, cancel);
    }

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
            {
                HasAnswered = true;
                Misses = 0;
                _answers = [.. _answers.TakeLast(AnswersForALostPod - 1), answer];
            }
            else
            {
                Misses++;
            }
            Probe = null;
        }
    }
}
