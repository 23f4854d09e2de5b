using System.Net;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Supervision;
using Ballast.Proxy.Kernel;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.Nodes;

/// <summary>Routes each other node's pod range to that node. It goes directly on a shared link, or else through the tunnel.</summary>
internal sealed class PodRoutes
{
    /// <summary>Marks the routes as ours. No routing daemon has this number.</summary>
    public const string Protocol = "178";

    /// <summary>Worse than the kernel's defaults, so that the routes of Flannel or Calico win.</summary>
    private const int Metric = 2048;

    private readonly IReadOnlyList<IPNetwork> _clusterCidrs;
    private readonly ClusterNodes _nodes;
    private readonly NetworkTools _tools;
    private readonly SyncLoop _loop;
    private readonly ILogger _log;
    private readonly Repairs _repairs;
    private readonly NftTable _tunnelTable;
    private bool _mayHaveTunnel = true;
    private bool _hasFailed;
    private volatile int _tunnelIndex;
    private volatile Underlay? _underlay;

    /// <summary>What the last sync has set up, if it succeeded. To set up the same again is a repair.</summary>
    private string[]? _complete;

    public PodRoutes(ProxyOptions options, ClusterNodes nodes, NetworkTools tools, Repairs repairs, ComponentContext context)
    {
        (_clusterCidrs, _nodes, _tools, _log) = (options.ClusterCidrs, nodes, tools, context.Logs.CreateLogger<PodRoutes>());
        (_repairs, _tunnelTable) = (repairs, new(TunnelRules.Table, tools, repairs));
        _loop = new("pod routes", TimeSpan.FromMilliseconds(100), options.SyncPeriod, context);
        nodes.OnChange(_loop.Request);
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

    public async Task RunAsync(CancellationToken cancel)
    {
        await _nodes.WaitForSyncAsync(cancel);
        using var changes = _tools.Inside(() => new RouteChanges());
        await Supervisor.RunAsync(
            [
                stop => _loop.RunAsync((_, token) => SyncAsync(token), stop),
                stop => _repairs.WatchAsync("the pod routes", Look, stop),
                stop => _tunnelTable.WatchAsync(_loop.Request, stop),
            ],
            cancel
        );

        Task Look(CancellationToken _)
        {
            if (changes.Any(_tunnelIndex))
                _loop.Request();
            return Task.CompletedTask;
        }
    }

    /// <summary>Makes these our only routes. One that the kernel refuses does not hold up the others.</summary>
    /// <returns>Whether any had to be added or deleted.</returns>
    /// <exception cref="KernelException">At least one was refused.</exception>
    public static async Task<bool> SetAsync(NetworkTools tools, IReadOnlyList<PodRoute> routes, CancellationToken cancel)
    {
        // With "table all", ip lists both families.
        var listed = await tools.RunAsync(["ip", "-oneline", "route", "show", "table", "all", "proto", Protocol], cancel);
        var present = listed
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => string.Join(' ', line.Split(' ').Take(3)))
            .ToList();
        var wanted = routes.ToDictionary(route => $"{route.Range} via {route.NextHop}");
        string[] changes =
        [
            .. present.Except(wanted.Keys).Select(route => $"route delete {route} proto {Protocol}"),
            .. from route in wanted.Keys.Except(present)
            let device = wanted[route].IsTunnelled ? $"dev {Tunnel.Device} onlink" : ""
            select $"route replace {route} {device} proto {Protocol} metric {Metric}",
        ];
        await tools.BatchAsync("ip", changes, cancel);
        return changes.Length > 0;
    }

    private async Task SyncAsync(CancellationToken cancel)
    {
        var (own, underlay) = (_nodes.Own, await Underlay.ReadAsync(_tools, cancel));
        var routes = Ranges(own).Select(other => RouteTo(other.Node, other.Range, own, underlay)).OfType<PodRoute>().ToList();
        var ranges = ClusterNodes.PodRangesOf(own).ToList();
        string[] wanted =
        [
            $"{TunnelEndOf(own)} {ClusterNodes.MtuOf(own)} {string.Join(' ', ranges)}",
            .. routes.Select(r => $"{r.Range} {r.Address} {r.NextHop}"),
        ];
        var tunnel = await TryAsync("The tunnel to nodes on other links is not complete", SetTunnelAsync(own, routes, underlay, cancel));
        var direct = await TryAsync("Not every node's pods can be routed to", SetAsync(_tools, routes, cancel));
        var bridge = PodBridge.Of(ranges, underlay);
        var local = bridge is null
            ? default
            : await TryAsync("This node's pods cannot be routed to", bridge.RestoreRoutesAsync(underlay, _tools, cancel));
        if (_complete?.SequenceEqual(wanted) == true)
            ReportRepairs(tunnel.HasChanged, direct.HasChanged || local.HasChanged);
        Conclude(tunnel.Failure ?? direct.Failure ?? local.Failure, wanted);
        _underlay = underlay;
        (Current, Bridge, _tunnelIndex) = (routes, bridge, (int?)underlay.Interface(Tunnel.Device)?["ifindex"] ?? 0);
        var uplinks = ClusterNodes.AddressesOf(own).Select(address => (string?)underlay.HolderOf(address)?["ifname"]);
        Interfaces = [.. uplinks.Append(bridge?.Name).Append(Tunnel.Device).OfType<string>().Distinct()];
    }

    private void ReportRepairs(bool tunnel, bool routes)
    {
        if (tunnel)
            _repairs.Report("tunnel", $"The tunnel {Tunnel.Device} was deleted or changed: set it up again");
        if (routes)
            _repairs.Report("routes", "Routes to pods were deleted or changed: set them again");
    }

    /// <summary>The first failure may be that of a link that changed during the sync.</summary>
    private void Conclude(string? failure, string[] wanted)
    {
        if (failure is not null && !_hasFailed)
            _loop.Request();
        (Failure, _hasFailed, _complete) = (_hasFailed ? failure : null, failure is not null, failure is null ? wanted : null);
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

    private async Task<bool> SetTunnelAsync(V1Node? own, List<PodRoute> routes, Underlay underlay, CancellationToken cancel)
    {
        if (routes.FindAll(route => route.IsTunnelled) is [_, ..] tunnelled)
        {
            _mayHaveTunnel = true;
            var ranges = ClusterNodes.PodRangesOf(own).ToList();
            return await new Tunnel(TunnelEndOf(own)!, ranges, tunnelled) { StatedMtu = ClusterNodes.MtuOf(own) }.SetAsync(
                _tunnelTable,
                _clusterCidrs,
                underlay,
                _tools,
                cancel
            );
        }
        if (_mayHaveTunnel)
            await Tunnel.RemoveAsync(_tunnelTable, underlay, _tools, cancel);
        _mayHaveTunnel = false;
        return false;
    }

    /// <summary>Both nodes must come to the same choice, so each condition is one that holds for both or for neither.</summary>
    private PodRoute? RouteTo(V1Node node, IPNetwork range, V1Node? own, Underlay underlay)
    {
        var family = IPFamily.Of(range.BaseAddress);
        var neighbour = ClusterNodes.AddressesOf(node).Where(family.Has).FirstOrDefault(underlay.IsOnLink);
        var direct = neighbour is null ? null : new PodRoute(node, range, neighbour, IsTunnelled: false);
        if (TunnelEndOf(own) is null || TunnelEndOf(node) is not { } end || !ClusterNodes.PodRangesOf(own).Any(family.Has))
            return direct;
        var isTunnelWanted = ClusterNodes.WantsTunnel(own) || ClusterNodes.WantsTunnel(node);
        if (direct is not null && ClusterNodes.AddressesOf(own).Any(family.Has) && !isTunnelWanted)
            return direct;
        if (underlay.Reaches(end))
            return new(node, range, end, IsTunnelled: true);
        _log.LogWarning("No route to {Range} of {Node}: this node has no route to {Address}", range, node.Name(), end);
        return null;
    }

    /// <summary>The tunnel runs between the nodes' addresses of the cluster's first IP family.</summary>
    private IPAddress? TunnelEndOf(V1Node? node) =>
        ClusterNodes.AddressesOf(node).FirstOrDefault(IPFamily.Of(_clusterCidrs[0].BaseAddress).Has);

    /// <summary>A node can register with any range. It gets neither addresses outside the cluster's nor those of an older node.</summary>
    private IEnumerable<(V1Node Node, IPNetwork Range)> Ranges(V1Node? own)
    {
        var taken = ClusterNodes.PodRangesOf(own).ToHashSet();
        var lengths = taken.Select(range => range.PrefixLength).ToHashSet();
        foreach (var node in _nodes.Others.OrderBy(n => n.CreationTimestamp()).ThenBy(n => n.Name(), StringComparer.Ordinal))
        {
            foreach (var range in ClusterNodes.PodRangesOf(node))
            {
                if (
                    !_clusterCidrs.Any(all => Covers(all, range))
                    || lengths.Any(length => length <= range.PrefixLength && taken.Contains(new(range.BaseAddress, length)))
                )
                {
                    _log.LogWarning(
                        "No route to {Range} of {Node}: it is outside --cluster-cidr, or another node has it",
                        range,
                        node.Name()
                    );
                    continue;
                }
                taken.Add(range);
                lengths.Add(range.PrefixLength);
                yield return (node, range);
            }
        }
    }

    private static bool Covers(IPNetwork outer, IPNetwork inner) =>
        outer.PrefixLength <= inner.PrefixLength && outer.Contains(inner.BaseAddress);
}
