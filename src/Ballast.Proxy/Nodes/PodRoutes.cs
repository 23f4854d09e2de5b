using System.Net;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.PodEncryption;
using Ballast.ComponentBase.Supervision;
using Ballast.Proxy.Kernel;
using Ballast.Proxy.WireGuard;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.Nodes;

/// <summary>Routes each other node's pod range to that node. It goes directly on a shared link, in VXLAN, or in WireGuard.</summary>
internal sealed class PodRoutes
{
    /// <summary>Marks the routes as ours. No routing daemon has this number.</summary>
    public const string Protocol = "178";

    private readonly ProxyOptions _options;
    private readonly WireGuardMesh _mesh;
    private readonly ClusterNodes _nodes;
    private readonly NetworkTools _tools;
    private readonly SyncLoop _loop;
    private readonly ILogger _log;
    private readonly Repairs _repairs;
    private readonly NftTable _tunnelTable;
    private readonly TaskCompletionSource _safe = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _synced = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _hasFailed;
    private volatile int _tunnelIndex;
    private volatile Underlay? _underlay;

    /// <summary>What the last sync has set up, if it succeeded. To set up the same again is a repair.</summary>
    private string[]? _complete;

    public PodRoutes(
        ProxyOptions options,
        ClusterNodes nodes,
        WireGuardMesh mesh,
        NetworkTools tools,
        Repairs repairs,
        ComponentContext context
    )
    {
        _options = options;
        _mesh = mesh;
        _nodes = nodes;
        _tools = tools;
        _log = context.Logs.CreateLogger<PodRoutes>();
        _repairs = repairs;
        _tunnelTable = new(TunnelRules.Table, tools, repairs);
        _loop = new("pod routes", TimeSpan.FromMilliseconds(100), options.SyncPeriod, context);
        nodes.OnChange(_loop.Request);
        if (options.PodRoutes)
            mesh.Stages.OnChange(_loop.Request);
    }

    /// <summary>The routes of the last sync.</summary>
    public IReadOnlyList<PodRoute> Current { get; private set; } = [];

    /// <summary>Null unless this node's pods are behind the first address of its range, as they are on the default bridge.</summary>
    public PodBridge? Bridge { get; private set; }

    /// <summary>Those that the pods' traffic comes in on: the node's own, the bridge and the tunnel.</summary>
    public IReadOnlyList<string> Interfaces { get; private set; } = [];

    /// <summary>What the kernel has refused more than once; null if it has all routes and the tunnel.</summary>
    public string? Failure
    {
        get => field ?? _loop.Failure;
        private set;
    }

    /// <inheritdoc cref="Underlay.MtuTo"/>
    public int MtuTo(IPAddress node) => Math.Min(_underlay?.MtuTo(node) ?? NodeMtu.Ethernet, NodeMtu.Most);

    /// <summary>Ends when nothing that has to be encrypted can leave in the clear.</summary>
    public Task WaitUntilSafeAsync(CancellationToken cancel) => _safe.Task.WaitAsync(cancel);

    /// <summary>Ends when <see cref="Current"/> is known.</summary>
    public Task WaitForSyncAsync(CancellationToken cancel) => _synced.Task.WaitAsync(cancel);

    public async Task RunAsync(CancellationToken cancel)
    {
        await _mesh.WaitForSyncAsync(cancel);
        if (_mesh.Stages.Current < WireGuardStage.Send)
            _safe.TrySetResult();
        using var changes = _tools.Inside(() => new RouteChanges());
        await Supervisor.RunAsync(
            [
                stop => _loop.RunAsync((_, token) => SyncAsync(token), stop),
                stop => _repairs.WatchAsync("the pod routes", Look, stop),
                stop => _tunnelTable.WatchAsync(_loop.Request, stop),
                stop => _repairs.WatchAsync("the WireGuard key", _mesh.PublishAsync, stop),
            ],
            cancel
        );

        Task Look(CancellationToken _)
        {
            if (changes.Any(_tunnelIndex) || _mesh.NeedsSync())
                _loop.Request();
            _mesh.KeepSettings();
            return Task.CompletedTask;
        }
    }

    private async Task SyncAsync(CancellationToken cancel)
    {
        var underlay = await Underlay.ReadAsync(_tools, cancel);
        var network = new NodeNetwork(_options.ClusterCidrs, _nodes.Own, _nodes.Others, underlay, _mesh.Stages.Current, _log);
        var vxlan = Tunnel.Of(network);
        var bridge = PodBridge.Of(network.OwnRanges, underlay);
        string[] wanted =
        [
            $"{network.Stage} {network.TunnelEndOf(network.Own)} {ClusterNodes.MtuOf(network.Own)} {string.Join(' ', network.OwnRanges)}",
            .. network.Routes.Select(r => $"{r.Range} {r.Address} {r.NextHop} {r.Source}"),
        ];

        // First, so that the port of VXLAN is never open to all.
        var rules = await TryAsync("The rules for the traffic between nodes cannot be written", SetRulesAsync(network, vxlan, cancel));
        var tunnel =
            vxlan is null || rules.Failure is not null
                ? default
                : await TryAsync("The tunnel to nodes on other links is not complete", vxlan.SetAsync(_tools, cancel));
        var mesh = await TryAsync("WireGuard cannot be set up", _mesh.SetAsync(network, cancel));
        var routes = await TryAsync(
            "Not every node's pods can be routed to",
            RouteTable.SetAsync(_tools, network.Routes, _mesh.Device, cancel)
        );
        if (vxlan is null && rules.Failure is null)
            tunnel = await TryAsync("The tunnel to nodes on other links cannot be removed", RemoveTunnelAsync(underlay, cancel));
        var local = bridge is null
            ? default
            : await TryAsync("This node's pods cannot be routed to", bridge.RestoreRoutesAsync(underlay, _tools, cancel));

        if (_complete?.SequenceEqual(wanted) == true)
            ReportRepairs(
                tunnel.HasChanged ? Tunnel.Device
                    : mesh.HasChanged ? _mesh.Device
                    : null,
                routes.HasChanged || local.HasChanged
            );
        var failure = rules.Failure ?? tunnel.Failure ?? mesh.Failure ?? routes.Failure ?? local.Failure;
        Conclude(failure, wanted);
        _mesh.Report(network, failure);
        Remember(network, bridge);
        _synced.TrySetResult();
    }

    private async Task<bool> SetRulesAsync(NodeNetwork network, Tunnel? vxlan, CancellationToken cancel)
    {
        _tunnelTable.Declare(this, [.. SourceRules.Of(network, _options.MasqueradeBit), .. _mesh.Rules(network)]);
        if (vxlan is not null)
            _tunnelTable.Declare(Tunnel.Device, vxlan.Rules);
        await _tunnelTable.CommitAsync(cancel);
        _safe.TrySetResult();
        return false;
    }

    private void Remember(NodeNetwork network, PodBridge? bridge)
    {
        var underlay = _underlay = network.Underlay;
        Current = network.Routes;
        Bridge = bridge;
        _tunnelIndex = (int?)underlay.Interface(Tunnel.Device)?["ifindex"] ?? 0;
        var uplinks = ClusterNodes.AddressesOf(network.Own).Select(address => (string?)underlay.HolderOf(address)?["ifname"]);
        Interfaces = [.. uplinks.Concat([bridge?.Name, Tunnel.Device, _mesh.Device]).OfType<string>().Distinct()];
    }

    private void ReportRepairs(string? tunnel, bool routes)
    {
        if (tunnel is not null)
            _repairs.Report("tunnel", $"The tunnel {tunnel} was deleted or changed: set it up again");
        if (routes)
            _repairs.Report("routes", "Routes to pods were deleted or changed: set them again");
    }

    /// <summary>The first failure may be that of a link that changed during the sync.</summary>
    private void Conclude(string? failure, string[] wanted)
    {
        if (failure is not null && !_hasFailed)
            _loop.Request();
        Failure = _hasFailed ? failure : null;
        _hasFailed = failure is not null;
        _complete = failure is null ? wanted : null;
    }

    /// <summary>No backoff: one node that the kernel refuses must not delay the routes to new nodes.</summary>
    private async Task<(bool HasChanged, string? Failure)> TryAsync(string error, Task<bool> change)
    {
        try
        {
            return (await change, null);
        }
        catch (KernelException failure)
        {
            _log.LogError("{Error}: {Message}", error, failure.Message);
            return (false, $"{error}: {failure.Message}");
        }
    }

    /// <summary>Only once no route leads through it. Its port stays closed until it is gone.</summary>
    private async Task<bool> RemoveTunnelAsync(Underlay underlay, CancellationToken cancel)
    {
        await Tunnel.RemoveAsync(underlay, _tools, cancel);
        _tunnelTable.Declare(Tunnel.Device, []);
        await _tunnelTable.CommitAsync(cancel);
        return false;
    }
}
