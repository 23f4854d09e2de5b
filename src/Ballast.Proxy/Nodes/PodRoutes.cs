using System.Net;
using Ballast.ComponentBase.Commands;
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
    private bool _mayHaveTunnel = true;

    public PodRoutes(ProxyOptions options, ClusterNodes nodes, NetworkTools tools, ComponentContext context)
    {
        (_clusterCidrs, _nodes, _tools, _log) = (options.ClusterCidrs, nodes, tools, context.Logs.CreateLogger<PodRoutes>());
        _loop = new("pod routes", TimeSpan.FromMilliseconds(100), options.SyncPeriod, context);
        nodes.OnChange(_loop.Request);
    }

    /// <summary>The routes of the last sync.</summary>
    public IReadOnlyList<PodRoute> Current { get; private set; } = [];

    /// <summary>Whether this node's pods are behind the first address of its range, as they are on the default bridge.</summary>
    public bool HasBridge { get; private set; }

    public async Task RunAsync(CancellationToken cancel)
    {
        await _nodes.WaitForSyncAsync(cancel);
        await _loop.RunAsync((_, stop) => SyncAsync(stop), cancel);
    }

    /// <summary>Makes these our only routes. One that the kernel refuses does not hold up the others.</summary>
    /// <exception cref="KernelException">At least one was refused.</exception>
    public static async Task SetAsync(NetworkTools tools, IReadOnlyList<PodRoute> routes, CancellationToken cancel)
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
    }

    private async Task SyncAsync(CancellationToken cancel)
    {
        var (own, underlay) = (_nodes.Own, await Underlay.ReadAsync(_tools, cancel));
        var routes = Ranges(own).Select(other => RouteTo(other.Node, other.Range, own, underlay)).OfType<PodRoute>().ToList();
        await TryAsync("The tunnel to nodes on other links is not complete", SetTunnelAsync(own, routes, underlay, cancel));
        await TryAsync("Not every node's pods can be routed to", SetAsync(_tools, routes, cancel));
        (Current, HasBridge) = (routes, ClusterNodes.PodRangesOf(own).Select(PodRoute.GatewayOf).Any(underlay.Holds));
    }

    /// <summary>No backoff: one node that the kernel refuses must not delay the routes to new nodes.</summary>
    private async Task TryAsync(string error, Task change)
    {
        try
        {
            await change;
        }
        catch (KernelException failure)
        {
            _log.LogError("{Error}: {Message}", error, failure.Message);
        }
    }

    private async Task SetTunnelAsync(V1Node? own, List<PodRoute> routes, Underlay underlay, CancellationToken cancel)
    {
        if (routes.FindAll(route => route.IsTunnelled) is [_, ..] tunnelled)
        {
            _mayHaveTunnel = true;
            var ranges = ClusterNodes.PodRangesOf(own).ToList();
            await new Tunnel(TunnelEndOf(own)!, ranges, tunnelled).SetAsync(_clusterCidrs, underlay, _tools, cancel);
        }
        else if (_mayHaveTunnel)
        {
            await Tunnel.RemoveAsync(underlay, _tools, cancel);
            _mayHaveTunnel = false;
        }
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
        var taken = ClusterNodes.PodRangesOf(own).ToList();
        foreach (var node in _nodes.Others.OrderBy(n => n.CreationTimestamp()).ThenBy(n => n.Name(), StringComparer.Ordinal))
        {
            foreach (var range in ClusterNodes.PodRangesOf(node))
            {
                if (!_clusterCidrs.Any(all => Covers(all, range)) || taken.Any(older => Covers(older, range)))
                {
                    _log.LogWarning(
                        "No route to {Range} of {Node}: it is outside --cluster-cidr, or another node has it",
                        range,
                        node.Name()
                    );
                    continue;
                }
                taken.Add(range);
                yield return (node, range);
            }
        }
    }

    private static bool Covers(IPNetwork outer, IPNetwork inner) =>
        outer.PrefixLength <= inner.PrefixLength && outer.Contains(inner.BaseAddress);
}
