using Ballast.Client;
using Ballast.Client.Events;
using Ballast.Client.Informers;
using Ballast.Client.Nodes;
using Ballast.Client.Remediation;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Health;
using Ballast.ControllerManager.Nodes;
using Ballast.ControllerManager.Options;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.ControllerManager.DeadNodes;

/// <summary>
/// Marks a node as dead when its Lease is late, this process has not reached its host for a grace period, and an
/// <see cref="IndirectProbe"/> confirms that. Those of its pods that may run twice are then evicted. It is a guess: nothing that must run
/// only once rests on it.
/// </summary>
/// <remarks>
/// The probing begins before the Lease is due, so that the verdict is ready when it is late. With the default grace period:
/// <code>
/// 8 s before the Lease is late   This process probes the kubelet's port. A living node answers at once.
/// shortly before it is late      Some other nodes are asked to probe it too.
/// it is late                     Nobody has reached it. The Lease is read once more, and the gate is asked. It is dead.
/// </code>
/// In a large cluster that would be too many probes. There a node gets two periods of its Lease, so a healthy one is hardly ever probed.
/// </remarks>
internal sealed class DeadNodeController : IController
{
    private const string Reason = "its lease is late, and neither the control plane nor its peers reach it";

    /// <summary>
    /// How early the probing begins: the shortest grace period. A longer one ends later, and does not make the probing begin sooner.
    /// </summary>
    private static readonly TimeSpan ProbeLead = new ControllerManagerOptions().DeadNodeGracePeriod;

    /// <summary>How old a Lease may be when the probing begins.</summary>
    private static readonly TimeSpan LatestStart = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Lateness = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan BetweenProbes = TimeSpan.FromSeconds(1.5);

    /// <summary>Long enough to see a node renew twice.</summary>
    private static readonly TimeSpan Turn = TimeSpan.FromSeconds(40);

    private readonly ControllerContext _context;
    private readonly NodeAccess _access;
    private readonly Store<V1Node> _nodes;
    private readonly Store<V1ConfigMap> _configuration;
    private readonly LeaseObserver _leases;
    private readonly NodeTasks _tasks;
    private readonly ILogger _logger;
    private readonly Reachability _reachability;
    private readonly DisruptionBrake _brake;
    private readonly long _started;

    public DeadNodeController(ControllerContext context, NodeAccess access)
    {
        _context = context;
        _access = access;
        _logger = context.Logs.CreateLogger<DeadNodeController>();
        _nodes = context.Informers.For<V1Node>().Store;
        var configuration = context.Informers.For<V1ConfigMap>(ListScope.One("kube-system", "kubeadm-config"));
        configuration.AddHandler(Check, (_, map) => Check(map));
        _configuration = configuration.Store;
        _leases = new LeaseObserver(context, access.Manager);
        _tasks = new NodeTasks(context.Time, _logger);
        _reachability = new Reachability(context);
        _brake = new DisruptionBrake(context.Options);
        _started = context.Time.GetTimestamp();
    }

    /// <summary>Up to this size, every node is probed in every period of its Lease.</summary>
    public int SmallCluster { get; init; } = 250;

    /// <summary>
    /// In a larger cluster, about so many nodes are probed like that in each turn, which shows whether they can be reached at all.
    /// </summary>
    private int NodesATurn => SmallCluster * 2 / 5;

    /// <summary>The part of the grace period before the node's peers are asked.</summary>
    private TimeSpan DirectProbeTime => _context.Options.DeadNodeGracePeriod - KubeletClient.IndirectProbeTimeout;

    private bool IsOn => DeadNodeSetting.In(_configuration.Get("kube-system", "kubeadm-config")) == true;

    /// <param name="untilUnknown">A node that is Unknown is not found dead any more.</param>
    /// <exception cref="UsageException">It is too short to tell, or too long to have an effect.</exception>
    public static TimeSpan CheckedGracePeriod(TimeSpan period, TimeSpan untilUnknown)
    {
        var isDefault = period == ProbeLead;
        var endsInTime = period > ProbeLead && period + LatestStart <= untilUnknown;
        if (isDefault || endsInTime)
            return period;
        throw new UsageException(
            $"--dead-node-grace-period must be at least {ProbeLead.TotalSeconds}s, and {LatestStart.TotalSeconds}s less than "
                + $"--node-monitor-grace-period ({untilUnknown.TotalSeconds}s) at most",
            2
        );
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        using var setting = Degradations.Watch("find dead nodes", () => ProblemIn(_configuration.Get("kube-system", "kubeadm-config")));
        await _tasks.RunAsync(() => Pass(cancel), cancel);
    }

    private void Check(V1ConfigMap map)
    {
        if (ProblemIn(map) is { } problem)
            _logger.LogError("No node is found dead: {Problem}", problem);
    }

    private static string? ProblemIn(V1ConfigMap? map) =>
        map?.Data?.ContainsKey(DeadNodeSetting.Key) == true && DeadNodeSetting.In(map) is null
            ? $"{DeadNodeSetting.Key} in the ConfigMap kubeadm-config should be true or false"
            : null;

    private void Pass(CancellationToken cancel)
    {
        var nodes = IsOn ? _nodes.List() : [];
        var isLarge = nodes.Count > SmallCluster;
        _leases.KeepOnly(_nodes);
        _reachability.KeepOnly(nodes);
        _brake.Observe(nodes, node => IsLost(node, isLarge));
        foreach (var node in nodes)
        {
            var lease = _leases.Observe(node.Name());
            if (lease is null || !MayBeFoundDead(node))
                continue;
            var address = KubeletAddress.Of(node);
            if (address is null)
                continue;

            // Nobody probes all nodes of a large cluster, so only a second period shows how many were lost with this one.
            var deadline = lease.Period * (isLarge ? 2 : 1) + Lateness;
            var isDue = IsProbedEarly(node, nodes.Count)
                ? Age(lease) >= lease.Period + Lateness - ProbeLead
                : Age(lease) >= deadline - ProbeLead && Reachability.IsProven(node);
            if (isDue)
                _tasks.Open(node.Name(), () => InvestigateAsync(node, address, deadline, cancel), cancel);
        }
    }

    /// <summary>One that shuts down has ended its pods itself. One that is blamed is treated as lost already.</summary>
    private static bool MayBeFoundDead(V1Node node) => !node.IsBlamed && !node.IsShuttingDown;

    /// <summary>Whether the node counts towards a disruption of its zone, which holds evictions back.</summary>
    private bool IsLost(V1Node node, bool isLarge)
    {
        if (node.IsUnheard)
            return _reachability.IsLost(node);
        if (!node.IsReady)
            return true;
        return isLarge ? IsLate(_leases.Observe(node.Name())) : _reachability.IsLost(node);
    }

    private bool IsProbedEarly(V1Node node, int nodes)
    {
        if (nodes <= SmallCluster)
            return true;

        // The nodes are hashed into groups, which take turns.
        var groups = nodes / NodesATurn;
        var turn = (long)(_context.Time.GetElapsedTime(_started) / Turn);
        var hash = (uint)node.Uid().GetHashCode(StringComparison.Ordinal);
        return (hash + turn) % groups == 0;
    }

    /// <summary>A new leader goes by the wall clocks to begin at once. If they are wrong, the probing still takes its time.</summary>
    private TimeSpan Age(SeenLease lease) => _context.Time.GetElapsedTime(lease.Seen) + lease.Age;

    private bool IsLate(SeenLease? lease) => lease is not null && Age(lease) >= lease.Period + Lateness;

    private async Task InvestigateAsync(V1Node node, KubeletAddress address, TimeSpan deadline, CancellationToken cancel)
    {
        if (await ProbeUntilLateAsync(node, address, deadline, cancel) is { } lease)
        {
            if (!await _leases.IsUnchangedAsync(node.Name(), lease, cancel))
                await _reachability.RenewedUnreachedAsync(node, cancel);
            else if (IsOn)
                await GiveUpAsync(node, cancel);
        }
        await Task.Delay(BetweenProbes, _context.Time, cancel);
    }

    /// <returns>The Lease that has become late while nobody reached the node, or null.</returns>
    private async Task<SeenLease?> ProbeUntilLateAsync(V1Node node, KubeletAddress address, TimeSpan deadline, CancellationToken cancel)
    {
        if (await AnswersAsync(node, address, DirectProbeTime, cancel))
            return null;
        var lease = _leases.LastObserved(node.Name());
        if (lease is null || !Reachability.IsProven(node))
            return null;

        // A node's last renewal can arrive after its death, above all if an API server has died with it. The wait then counts from there.
        var askPeersAtAge = new[] { DirectProbeTime, deadline - KubeletClient.IndirectProbeTimeout }.Max();
        var remaining = askPeersAtAge - Age(lease);
        if (remaining > TimeSpan.Zero && await AnswersAsync(node, address, remaining, cancel))
            return null;

        var answersUs = AnswersAsync(node, address, KubeletClient.IndirectProbeTimeout, cancel);
        var peersConfirm = IndirectProbe.Of(node, _nodes.List(), Random.Shared).ConfirmAsync(address, _access.Kubelets, cancel);
        await Task.WhenAll(answersUs, peersConfirm);
        return !await answersUs && await peersConfirm ? lease : null;
    }

    private async Task<bool> AnswersAsync(V1Node node, KubeletAddress address, TimeSpan within, CancellationToken cancel)
    {
        var answers = await _access.Kubelets.ProbeAsync(address, within, cancel);
        if (answers)
            await _reachability.AnsweredAsync(node, address, cancel);
        else
            _reachability.Unanswered(node);
        return answers;
    }

    private async Task GiveUpAsync(V1Node judged, CancellationToken cancel)
    {
        var nodes = _context.Client.Resources<V1Node>();
        var node = await nodes.GetAsync(null, judged.Name(), cancel);
        if (node.Uid() != judged.Uid() || KubeletAddress.Of(node) != KubeletAddress.Of(judged) || !MayBeFoundDead(node))
            return;
        if (_brake.Holds(node))
        {
            const string Held = "NodeEviction is held back: too many nodes are lost at once";
            _context.Events.Event(node, EventType.Warning, "RemediationDisrupted", Held);
            return;
        }
        if (await _access.Gate.TryBeginAsync(RemediationKind.NodeEviction, node.Reference, Reason, cancel) != RemediationDecision.Allowed)
            return;
        _logger.LogInformation("Node {Node} is dead: {Reason}", node.Name(), Reason);
        await nodes.UpdateStatusAsync(node.AsDead(_context.Now), cancel);
        if (node.IsReady)
            _context.Events.Event(node, EventType.Normal, "NodeNotReady", $"Node {node.Name()} status is now: NodeNotReady");
    }
}
