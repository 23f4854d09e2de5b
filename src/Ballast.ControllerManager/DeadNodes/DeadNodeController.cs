using System.Collections.Concurrent;
using Ballast.Client;
using Ballast.Client.Events;
using Ballast.Client.Informers;
using Ballast.Client.Nodes;
using Ballast.Client.Remediation;
using Ballast.ControllerManager.Nodes;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.ControllerManager.DeadNodes;

/// <summary>
/// Marks a node as dead when its Lease is late, this process has not reached its host for eight seconds, and <see cref="Witnesses"/>
/// confirm that. Other controllers then taint it and evict its pods. It is a guess: nothing that must run only once rests on it.
/// </summary>
internal sealed class DeadNodeController : IController
{
    /// <summary>Up to this size, the knocking begins before a Lease is due, so that the verdict is ready when it is late.</summary>
    private const int SmallCluster = 250;

    /// <summary>
    /// A node that renews this often in a row while nobody reaches it is behind a firewall or NAT, so knocking says nothing about it.
    /// Once is not enough: it may have died right after that renewal.
    /// </summary>
    private const int Hidden = 2;

    private const string Reason = "its lease is late, and neither the control plane nor its peers reach it";

    private static readonly TimeSpan Alone = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan KnockTimeout = Alone + KubeletClient.WitnessTimeout;
    private static readonly TimeSpan Lateness = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan BetweenKnocks = TimeSpan.FromSeconds(1.5);

    private readonly ControllerContext _context;
    private readonly NodeAccess _access;
    private readonly Store<V1Node> _nodes;
    private readonly Store<V1ConfigMap> _configuration;
    private readonly LeaseSilences _leases;
    private readonly NodeCases _cases;
    private readonly ILogger _logger;
    private readonly ConcurrentDictionary<string, int> _renewedUnreached = [];

    public DeadNodeController(ControllerContext context, NodeAccess access)
    {
        (_context, _access, _logger) = (context, access, context.Logs.CreateLogger<DeadNodeController>());
        _nodes = context.Informers.For<V1Node>().Store;
        var configuration = context.Informers.For<V1ConfigMap>(ListScope.One("kube-system", "kubeadm-config"));
        configuration.AddHandler(Check, (_, map) => Check(map));
        _configuration = configuration.Store;
        _leases = new(context, access.Manager);
        _cases = new(context.Time, _logger);
    }

    private bool IsOn => DeadNodeSetting.In(_configuration.Get("kube-system", "kubeadm-config")) == true;

    public Task RunAsync(CancellationToken cancel) => _cases.RunAsync(() => Pass(cancel), cancel);

    private void Check(V1ConfigMap map)
    {
        if (map.Data?.ContainsKey(DeadNodeSetting.Key) == true && DeadNodeSetting.In(map) is null)
            _logger.LogError("No node is found dead: {Key} in the ConfigMap kubeadm-config should be true or false", DeadNodeSetting.Key);
    }

    private void Pass(CancellationToken cancel)
    {
        var nodes = IsOn ? _nodes.List() : [];
        _leases.KeepOnly(_nodes);
        foreach (var gone in _renewedUnreached.IsEmpty ? [] : _renewedUnreached.Keys.Except(nodes.Select(node => node.Uid())))
            _renewedUnreached.TryRemove(gone, out _);
        foreach (var node in nodes)
        {
            if (
                _leases.Observe(node.Name()) is { } lease
                && !node.IsDead
                && IsDue(lease, nodes.Count)
                && KubeletAddress.Of(node) is { } address
            )
                _cases.Open(node.Name(), () => InvestigateAsync(node, address, lease, cancel), cancel);
        }
    }

    /// <summary>A new leader goes by the wall clocks to begin at once. If they are wrong, the knocking still takes its time.</summary>
    private bool IsDue(SeenLease lease, int nodes) =>
        _context.Time.GetElapsedTime(lease.Seen) + lease.Age
        >= lease.Period + Lateness - (nodes <= SmallCluster ? KnockTimeout : TimeSpan.Zero);

    private async Task InvestigateAsync(V1Node node, KubeletAddress address, SeenLease lease, CancellationToken cancel)
    {
        if (!await IsOutOfReachAsync(node, address, cancel))
            _renewedUnreached.TryRemove(node.Uid(), out _);
        else if (!await _leases.IsUnchangedAsync(node.Name(), lease, cancel))
            _renewedUnreached.AddOrUpdate(node.Uid(), 1, (_, times) => Math.Min(times + 1, Hidden));
        else if (IsOn && _renewedUnreached.GetValueOrDefault(node.Uid()) < Hidden)
            await GiveUpAsync(node, cancel);
        await Task.Delay(BetweenKnocks, _context.Time, cancel);
    }

    private async Task<bool> IsOutOfReachAsync(V1Node node, KubeletAddress address, CancellationToken cancel)
    {
        if (await _access.Kubelets.KnockAsync(address, Alone, cancel))
            return false;
        var own = _access.Kubelets.KnockAsync(address, KubeletClient.WitnessTimeout, cancel);
        var confirmed = Witnesses.Of(node, _nodes.List(), Random.Shared).ConfirmAsync(address, _access.Kubelets, cancel);
        return await Task.WhenAll(own, confirmed) is [false, true];
    }

    private async Task GiveUpAsync(V1Node judged, CancellationToken cancel)
    {
        var nodes = _context.Client.Resources<V1Node>();
        var node = await nodes.GetAsync(null, judged.Name(), cancel);
        if (node.Uid() != judged.Uid() || KubeletAddress.Of(node) != KubeletAddress.Of(judged))
            return;
        if (await _access.Gate.TryBeginAsync(RemediationKind.NodeEviction, node.Reference, Reason, cancel) != RemediationDecision.Allowed)
            return;
        _logger.LogInformation("Node {Node} is dead: {Reason}", node.Name(), Reason);
        await nodes.UpdateStatusAsync(node.AsDead(_context.Now), cancel);
        if (node.IsReady)
            _context.Events.Event(node, EventType.Normal, "NodeNotReady", $"Node {node.Name()} status is now: NodeNotReady");
    }
}
