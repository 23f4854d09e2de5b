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
/// Marks a node as dead when its Lease is late, this process has not reached its host for a grace period, and <see cref="IndirectProbe"/>
/// confirm that. Those of its pods that may run twice are then evicted. It is a guess: nothing that must run only once rests on it.
/// </summary>
internal sealed class DeadNodeController : IController
{
    private const string Reason = "its lease is late, and neither the control plane nor its peers reach it";

    /// <summary>The shortest grace period. A longer one ends later, and does not make the probing begin sooner.</summary>
    private static readonly TimeSpan ProbeTimeout = new ControllerManagerOptions().DeadNodeGracePeriod;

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
    private readonly LeaseSilences _leases;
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
        _leases = new(context, access.Manager);
        _tasks = new(context.Time, _logger);
        _reachability = new(context);
        _brake = new(context.Options);
        _started = context.Time.GetTimestamp();
    }

    /// <summary>Up to this size, the probing begins before a Lease is due, so that the verdict is ready when it is late.</summary>
    public int SmallCluster { get; init; } = 250;

    /// <summary>In a larger cluster, about so many nodes take turns at that, which shows whether they can be reached at all.</summary>
    private int NodesATurn => SmallCluster * 2 / 5;

    /// <summary>The part of the grace period before the node's peers are asked.</summary>
    private TimeSpan Alone => _context.Options.DeadNodeGracePeriod - KubeletClient.IndirectProbeTimeout;

    private bool IsOn => DeadNodeSetting.In(_configuration.Get("kube-system", "kubeadm-config")) == true;

    /// <param name="untilUnknown">A node that is Unknown is not found dead any more.</param>
    /// <exception cref="UsageException">It is too short to tell, or too long to have an effect.</exception>
    public static TimeSpan CheckedGracePeriod(TimeSpan period, TimeSpan untilUnknown) =>
        period == ProbeTimeout || (period > ProbeTimeout && period + LatestStart <= untilUnknown)
            ? period
            : throw new UsageException(
                $"--dead-node-grace-period must be at least {ProbeTimeout.TotalSeconds}s, and {LatestStart.TotalSeconds}s less than "
                    + $"--node-monitor-grace-period ({untilUnknown.TotalSeconds}s) at most",
                2
            );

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
            if (_leases.Observe(node.Name()) is not { } lease || !MayBeFoundDead(node) || KubeletAddress.Of(node) is not { } address)
                continue;
            // Nobody probes all nodes of a large cluster, so only a second period shows how many were lost with this one.
            var deadline = lease.Period * (isLarge ? 2 : 1) + Lateness;
            var isDue = IsWatched(node, nodes.Count)
                ? Age(lease) >= lease.Period + Lateness - ProbeTimeout
                : Age(lease) >= deadline - ProbeTimeout && Reachability.IsProven(node);
            if (isDue)
                _tasks.Open(node.Name(), () => InvestigateAsync(node, address, deadline, cancel), cancel);
        }
    }

    /// <summary>One that shuts down has ended its pods itself. One that is blamed has been given up, here or as upstream does.</summary>
    private static bool MayBeFoundDead(V1Node node) => !node.IsBlamed && !node.IsShuttingDown;

    private bool IsLost(V1Node node, bool isLarge) =>
        node.IsUnheard
            ? _reachability.IsLost(node)
            : !node.IsReady || (isLarge ? IsLate(_leases.Observe(node.Name())) : _reachability.IsLost(node));

    private bool IsWatched(V1Node node, int nodes) =>
        nodes <= SmallCluster
        || ((uint)node.Uid().GetHashCode(StringComparison.Ordinal) + (long)(_context.Time.GetElapsedTime(_started) / Turn))
            % (nodes / NodesATurn)
            == 0;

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
        if (
            await AnswersAsync(node, address, Alone, cancel)
            || !Reachability.IsProven(node)
            || _leases.LastObserved(node.Name()) is not { } lease
        )
            return null;
        // A node's last renewal can arrive after its death, above all if an API server has died with it.
        var rest = new[] { Alone, deadline - KubeletClient.IndirectProbeTimeout }.Max() - Age(lease);
        if (rest > TimeSpan.Zero && await AnswersAsync(node, address, rest, cancel))
            return null;
        var own = AnswersAsync(node, address, KubeletClient.IndirectProbeTimeout, cancel);
        var confirmed = IndirectProbe.Of(node, _nodes.List(), Random.Shared).ConfirmAsync(address, _access.Kubelets, cancel);
        return await Task.WhenAll(own, confirmed) is [false, true] ? lease : null;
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
