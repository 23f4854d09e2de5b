using Ballast.Proxy.Kernel;

namespace Ballast.Proxy.Nodes;

/// <summary>Our routes in the kernel's main table.</summary>
internal static class RouteTable
{
    /// <summary>Worse than the kernel's defaults, so that the routes of Flannel or Calico win.</summary>
    private const int Metric = 2048;

    /// <summary>Makes these our only routes. One that the kernel refuses does not hold up the others.</summary>
    /// <param name="wireGuard">The name of its interface.</param>
    /// <returns>Whether any had to be changed.</returns>
    /// <exception cref="KernelException">At least one was refused.</exception>
    public static async Task<bool> SetAsync(NetworkTools tools, IReadOnlyList<PodRoute> routes, string wireGuard, CancellationToken cancel)
    {
        // With "table all", ip lists both families.
        var listed = await tools.ListAsync("ip", $"route show table all proto {PodRoutes.Protocol}", cancel);
        var present = listed
            .Where(route => route["table"] is null)
            .ToLookup(
                route => $"{route["dst"]}",
                route => route["gateway"] is { } hop ? $"via {hop}" : Through($"{route["dev"]}", route["prefsrc"])
            );
        string[] changes =
        [
            .. present
                .Select(route => route.Key)
                .Except(routes.Select(route => $"{route.Range}"))
                .Select(range => $"route delete {range} proto {PodRoutes.Protocol}"),
            // In one step, so that no packet takes the default route meanwhile.
            .. from route in routes
            let hop = route.Way == PodWay.WireGuard ? Through(wireGuard, route.Source) : $"via {route.NextHop}"
            where !present[$"{route.Range}"].Contains(hop)
            let device = route.Way == PodWay.Vxlan ? $"dev {Tunnel.Device} onlink" : ""
            select $"route replace {route.Range} {hop} {device} proto {PodRoutes.Protocol} metric {Metric}",
        ];
        await tools.BatchAsync("ip", changes, cancel);
        return changes.Length > 0;

        static string Through(string device, object? source) => source is null ? $"dev {device}" : $"dev {device} src {source}";
    }
}
