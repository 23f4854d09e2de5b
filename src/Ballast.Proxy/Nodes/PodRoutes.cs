using System.Net;
using Ballast.ComponentBase.Commands;
using Ballast.Proxy.Kernel;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.Nodes;

/// <summary>Routes each other node's pod range to that node. The nodes must share a link: nothing is encapsulated.</summary>
internal sealed class PodRoutes
{
    /// <summary>Marks the routes as ours. No routing daemon has this number.</summary>
    private const string Protocol = "178";

    /// <summary>Worse than the kernel's defaults, so that the routes of Flannel or Calico win.</summary>
    private const int Metric = 2048;

    private readonly IReadOnlyList<IPNetwork> _clusterCidrs;
    private readonly ClusterNodes _nodes;
    private readonly NetworkTools _tools;
    private readonly SyncLoop _loop;
    private readonly ILogger _log;

    public PodRoutes(ProxyOptions options, ClusterNodes nodes, NetworkTools tools, ComponentContext context)
    {
        (_clusterCidrs, _nodes, _tools, _log) = (options.ClusterCidrs, nodes, tools, context.Logs.CreateLogger<PodRoutes>());
        _loop = new("pod routes", TimeSpan.FromMilliseconds(100), options.SyncPeriod, context);
        nodes.OnChange(_loop.Request);
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        await _nodes.WaitForSyncAsync(cancel);
        await _loop.RunAsync((_, stop) => SyncAsync(stop), cancel);
    }

    /// <summary>Makes these our only routes. One that the kernel refuses does not hold up the others.</summary>
    /// <exception cref="KernelException">At least one was refused.</exception>
    public static async Task SetAsync(NetworkTools tools, IReadOnlyList<(IPNetwork Range, IPAddress Via)> routes, CancellationToken cancel)
    {
        // With "table all", ip lists both families.
        var listed = await tools.RunAsync(["ip", "-oneline", "route", "show", "table", "all", "proto", Protocol], cancel);
        var present = listed
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => string.Join(' ', line.Split(' ').Take(3)))
            .ToList();
        var wanted = routes.Select(route => $"{route.Range} via {route.Via}").ToList();
        string[] changes =
        [
            .. present.Except(wanted).Select(route => $"route delete {route} proto {Protocol}"),
            .. wanted.Except(present).Select(route => $"route replace {route} proto {Protocol} metric {Metric}"),
        ];
        if (changes.Length > 0)
            await tools.RunScriptAsync(["ip", "-force", "-batch"], changes, cancel);
    }

    private async Task SyncAsync(CancellationToken cancel)
    {
        try
        {
            await SetAsync(_tools, [.. Wanted()], cancel);
        }
        catch (KernelException failure)
        {
            // No backoff: one node on another link must not delay the routes to new nodes.
            _log.LogError("Not every node's pods can be routed to. Do all nodes share a link? {Message}", failure.Message);
        }
    }

    /// <summary>A node can register with any range. It gets neither addresses outside the cluster's nor those of an older node.</summary>
    private IEnumerable<(IPNetwork, IPAddress)> Wanted()
    {
        var taken = ClusterNodes.PodRangesOf(_nodes.Own).ToList();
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
                if (ClusterNodes.AddressesOf(node).FirstOrDefault(IPFamily.Of(range.BaseAddress).Has) is { } via)
                    yield return (range, via);
            }
        }
    }

    private static bool Covers(IPNetwork outer, IPNetwork inner) =>
        outer.PrefixLength <= inner.PrefixLength && outer.Contains(inner.BaseAddress);
}
