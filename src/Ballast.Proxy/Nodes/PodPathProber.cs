using System.Net;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Proxy.Nodes;

/// <summary>
/// Finds the nodes that answer at their own address, but not at the one that they have among their pods. Something in between then drops
/// a tunnel, or packets with pod addresses. Also finds those whose <see cref="ProbePod"/> is out of reach of the one here.
/// </summary>
internal sealed class PodPathProber(
    ProxyOptions options,
    PodRoutes routes,
    ServiceCatalog catalog,
    NodeProbes probes,
    ForwardingProber forwarding,
    PodNetworkCondition condition,
    ComponentContext context
)
{
    /// <summary>A node that has just joined needs a moment to set up its end.</summary>
    private const int Attempts = 4;

    /// <summary>Of the routes that can be probed.</summary>
    public bool AreMostBroken { get; private set; }

    public async Task RunAsync(CancellationToken cancel)
    {
        await catalog.WaitForSyncAsync(cancel);
        var misses = new Dictionary<IPNetwork, int>();
        for (var pass = 1L; ; pass++)
        {
            var broken = await ProbeAllAsync(cancel);
            misses = broken.ToDictionary(b => b.Route.Range, b => Math.Min(misses.GetValueOrDefault(b.Route.Range) + 1, Attempts));
            AreMostBroken =
                misses.Values.Count(count => count == Attempts) is > 0 and var lasting && 2 * lasting > routes.Current.Count(HasGateway);
            // Any sooner, a restart would withdraw a report that still holds.
            if (pass > Attempts)
                await condition.ReportAsync(broken.FindAll(b => misses[b.Route.Range] == Attempts), cancel);
        }
    }

    private async Task<List<BrokenRoute>> ProbeAllAsync(CancellationToken cancel)
    {
        var broken = new List<BrokenRoute>();
        foreach (var round in routes.Current.Where(HasGateway).Chunk(NodeProber.NodesPerRound).DefaultIfEmpty([]))
        {
            var results = Task.WhenAll(round.Select(route => ProbeAsync(route, cancel)));
            await Task.WhenAll(results, Ticker.NextAsync(options.PathProbePeriod, context.Time, cancel));
            broken.AddRange((await results).OfType<BrokenRoute>());
        }
        return broken;
    }

    /// <summary>A tunnel always has that address. A bridge gets it with the node's first pod, and other plugins have no bridge.</summary>
    private bool HasGateway(PodRoute route) =>
        route.Node.Status?.NodeInfo?.ContainerRuntimeVersion?.StartsWith("hollow:", StringComparison.Ordinal) != true
        && (route.Way != PodWay.Direct || BothHavePods(route));

    private bool BothHavePods(PodRoute route) =>
        routes.Bridge is not null && catalog.ReadyAddressesOn(route.Node.Metadata.Name).Any(route.Range.Contains);

    private async Task<BrokenRoute?> ProbeAsync(PodRoute route, CancellationToken cancel)
    {
        if (!await AnswersAsync(PodRoute.GatewayOf(route.Range), cancel))
            return await AnswersAsync(route.Address, cancel) ? new(route, ReachesGateway: false) : null;
        return await DropsPodsAsync(route, cancel) ? new(route, ReachesGateway: true) : null;
    }

    /// <summary>A node whose kube-proxy is down or older has no probe, and one whose probe fails at home says so itself.</summary>
    private async Task<bool> DropsPodsAsync(PodRoute route, CancellationToken cancel) =>
        BothHavePods(route)
        && ProbePod.AddressIn(route.Range) is { } probe
        && await forwarding.ReachesAsync(probe, cancel) == false
        && await probes.HasProbePod(new(route.Address, NodeProber.ProxyPort), probe, cancel);

    /// <summary>A firewall may let only some of these through. A refused connection is an answer too.</summary>
    private async Task<bool> AnswersAsync(IPAddress address, CancellationToken cancel)
    {
        if (await probes.Ping(address, cancel))
            return true;
        var results = await Task.WhenAll(
            probes.ProbePort(new(address, NodeProber.ProxyPort), cancel),
            probes.ProbePort(new(address, NodeProber.KubeletPort), cancel)
        );
        return results.Any(result => result != PortProbeResult.Dropped);
    }
}
