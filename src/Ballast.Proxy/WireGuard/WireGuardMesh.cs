using System.Collections.Concurrent;
using System.Net;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.PodEncryption;
using Ballast.Proxy.Kernel;
using Ballast.Proxy.Nodes;
using Ballast.Proxy.Peers;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.WireGuard;

/// <summary>The part of <see cref="PodRoutes"/> that encrypts: a WireGuard tunnel to every other node.</summary>
internal sealed class WireGuardMesh(
    ProxyOptions options,
    StageWatch stages,
    ServiceCatalog catalog,
    PeerHealth health,
    NodeAnnotations annotations,
    NetworkTools tools,
    ComponentContext context
)
{
    private const int UdpAndWireGuard = 8 + 32;
    private const int Block = 16;

    private readonly WireGuardDevice _device = new(tools, context.Time, context.Logs.CreateLogger<WireGuardDevice>());
    private readonly TunnelRenewals _renewals = new(context.Time);
    private readonly ILogger _log = context.Logs.CreateLogger<WireGuardMesh>();

    /// <summary>The paths to the nodes that claim the same address, as they were when its owner was chosen.</summary>
    private readonly ConcurrentDictionary<string, PathState> _rivals = [];

    private volatile Dictionary<string, WireGuardPeer> _peers = [];
    private volatile string? _obstacle;

    public StageWatch Stages => stages;

    public string Device => _device.Name;

    public string? PublicKey => _device.PublicKey;

    /// <summary>Null for a node that is no peer.</summary>
    public string? KeyOf(string node) => _peers.GetValueOrDefault(node)?.PublicKey;

    /// <summary>As of the last sync.</summary>
    public Handshake HandshakeWith(string node)
    {
        if (!HasSession(node))
            return Handshake.None;
        return _renewals.HasChecked(node) ? Handshake.SinceOutage : Handshake.BeforeOutage;
    }

    /// <summary>For what the kernel does not announce: a handshake that <c>apply</c> waits for, or a path that works or fails.</summary>
    public bool NeedsSync()
    {
        if (PublicKey is not { } own)
            return false;
        var unreachable = health.WithPathDown.Where(node => health.PathTo(node) == PathState.Down).ToList();
        var isRenewalDue = _renewals.Look(unreachable, goesFirst: node => string.CompareOrdinal(own, KeyOf(node)) < 0);
        return isRenewalDue || _obstacle is not null || _rivals.Any(rival => health.PathTo(rival.Key) != rival.Value);
    }

    public Task WaitForSyncAsync(CancellationToken cancel) => Task.WhenAll(stages.WaitAsync(cancel), catalog.WaitForSyncAsync(cancel));

    public IEnumerable<NftObject> Rules(NodeNetwork network)
    {
        if (network.Stage == WireGuardStage.Off)
            return [];

        return
        [
            .. options.ClusterCidrs.SelectMany(pods =>
                new WireGuardRules(pods, network.OwnRangeIn(IPFamily.Of(pods.BaseAddress)), catalog.ApiAddress, MtuOf(network)).Of(
                    network.Stage
                )
            ),
            .. network.OwnAddressIn(IPFamily.Of(options.ClusterCidrs[0].BaseAddress)) is { } own
                ? WireGuardRules.OnlyBetweenNodes(own)
                : [],
        ];
    }

    /// <returns>Whether its interface or its routing rules had to be changed.</returns>
    /// <exception cref="KernelException">The kernel refused a part of it.</exception>
    public async Task<bool> SetAsync(NodeNetwork network, CancellationToken cancel)
    {
        _obstacle = null;
        await stages.SaveAsync(network.Stage, cancel);
        if (network.Stage == WireGuardStage.Off)
        {
            if (
                (_device.PublicKey ?? network.Own?.GetAnnotation(WireGuardApi.PublicKeyAnnotation)) is null
                && WireGuardDevice.In(network.Underlay) is null
            )
                return false;
            await MarkRouting.RemoveAsync(tools, cancel);
            await _device.RemoveAsync(network.Underlay, cancel);
            return false;
        }
        if (options.MasqueradeBit is MarkRouting.Bit or MarkRouting.ArrivedBit)
            throw new KernelException($"it needs bit {options.MasqueradeBit} of the packet mark: choose another masqueradeBit");
        // The interface takes whatever the network below it would: see MarkRouting.
        var largest = EndsOf(network).Select(network.Underlay.MtuTo).Append(NodeMtu.Ethernet).Max();
        var hasChanged = await _device.EnsureAsync(network.Underlay, Math.Min(largest, NodeMtu.Most), network.Gateways, cancel);
        foreach (var pods in options.ClusterCidrs)
            hasChanged |= await MarkRouting.EnsureAsync(_device.Name, MtuOf(network), pods, tools, cancel);
        await SetPeersAsync(network, cancel);
        _obstacle = network.Stage == WireGuardStage.Accept ? WhyNotSend(network) : null;
        return hasChanged;
    }

    /// <param name="failure">Of any part of the sync.</param>
    public void Report(NodeNetwork network, string? failure) =>
        annotations.Want(
            // A first sync that has failed must not take this node from its peers.
            network.Stage == WireGuardStage.Off
                ? null
                : _device.PublicKey ?? network.Own?.GetAnnotation(WireGuardApi.PublicKeyAnnotation),
            new(network.Stage, network.Stage == WireGuardStage.Off ? null : failure ?? _obstacle)
        );

    /// <summary>Cheap while nothing has changed.</summary>
    public void KeepSettings()
    {
        if (_device.PublicKey is not null)
            _device.LoosenReversePathFilter();
    }

    /// <inheritdoc cref="NodeAnnotations.PublishAsync"/>
    public Task PublishAsync(CancellationToken cancel) => annotations.PublishAsync(cancel);

    private Task SetPeersAsync(NodeNetwork network, CancellationToken cancel)
    {
        _rivals.Clear();
        _peers = PeerClaims.Resolve(network, _device.PublicKey!, _device.Peers, node => _rivals.GetOrAdd(node, health.PathTo));
        // Without a session, WireGuard keeps trying by itself.
        var renewed = _renewals.TakeDue().FindAll(HasSession);
        foreach (var node in renewed)
            _log.LogWarning("The tunnel to node {Node} carries nothing: setting it up anew", node);
        return _device.SetPeersAsync([.. _peers.Values.DistinctBy(peer => peer.PublicKey)], [.. renewed.Select(n => KeyOf(n)!)], cancel);
    }

    private bool HasSession(string node) => KeyOf(node) is { } key && _device.Peers.GetValueOrDefault(key) is { HasSession: true };

    private static IEnumerable<IPAddress> EndsOf(NodeNetwork network) =>
        network.Others.Select(other => network.TunnelEndOf(other.Node)).OfType<IPAddress>();

    /// <summary>What fits into one outer packet. WireGuard pads it to whole blocks.</summary>
    private static int MtuOf(NodeNetwork network) => network.TunnelMtu(EndsOf(network), UdpAndWireGuard) / Block * Block;

    private string? WhyNotSend(NodeNetwork network)
    {
        if (network.Underlay.DeviceOfRouteWithin(network.Others.SelectMany(other => other.Ranges)) is { } device)
            return $"another network plugin routes pod traffic through {device}";
        var unreachable = network.Others.Select(other => other.Node.Name()).Where(name => !HasSession(name)).ToList();
        return unreachable is [] ? null : $"{WireGuardStatus.NoHandshake} {PodNetworkCondition.Some(unreachable)}";
    }
}
