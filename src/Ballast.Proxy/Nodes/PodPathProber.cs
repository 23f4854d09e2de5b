using System.Net;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Proxy.Nodes;

/// <summary>
/// Finds the nodes that answer at their own address, but not at the one that they have among their pods. Something in between then drops
/// VXLAN, or packets with pod addresses.
/// </summary>
internal sealed class PodPathProber(
    ProxyOptions options,
    PodRoutes routes,
    ServiceCatalog catalog,
    NodeProbes probes,
    PodNetworkCondition condition,
    ComponentContext context
)
{
    /// <summary>A node that has just joined needs a moment to set up its end.</summary>
    private const int Attempts = 4;

    public async Task RunAsync(CancellationToken cancel)
    {
        await catalog.WaitForSyncAsync(cancel);
        var misses = new Dictionary<IPNetwork, int>();
        for (var pass = 1L; ; pass++)
        {
            var broken = await ProbeAllAsync(cancel);
            misses = broken.ToDictionary(route => route.Range, route => Math.Min(misses.GetValueOrDefault(route.Range) + 1, Attempts));
            // Any sooner, a restart would withdraw a report that still holds.
            if (pass > Attempts)
                await condition.ReportAsync(broken.FindAll(route => misses[route.Range] == Attempts), cancel);
        }
    }

    private async Task<List<PodRoute>> ProbeAllAsync(CancellationToken cancel)
    {
        var broken = new List<PodRoute>();
        foreach (var round in routes.Current.Where(HasGateway).Chunk(NodeProber.NodesPerRound).DefaultIfEmpty([]))
        {
            var results = Task.WhenAll(round.Select(route => IsBrokenAsync(route, cancel)));
            await Task.WhenAll(results, Beat.NextAsync(options.PathProbePeriod, context.Time, cancel));
            broken.AddRange(round.Zip(await results).Where(probed => probed.Second).Select(probed => probed.First));
        }
        return broken;
    }

    /// <summary>A tunnel always has that address. A bridge gets it with the node's first pod, and other plugins have no bridge.</summary>
    private bool HasGateway(PodRoute route) =>
        route.Node.Status?.NodeInfo?.ContainerRuntimeVersion?.StartsWith("hollow:", StringComparison.Ordinal) != true
        && (route.IsTunnelled || (routes.HasBridge && catalog.ReadyAddressesOn(route.Node.Metadata.Name).Any(route.Range.Contains)));

    private async Task<bool> IsBrokenAsync(PodRoute route, CancellationToken cancel) =>
        !await AnswersAsync(PodRoute.GatewayOf(route.Range), cancel) && await AnswersAsync(route.Address, cancel);

    /// <summary>A firewall may let only some of these through. A refused connection is an answer too.</summary>
    private async Task<bool> AnswersAsync(IPAddress address, CancellationToken cancel)
    {
        if (await probes.Ping(address, cancel))
            return true;
        var knocks = await Task.WhenAll(
            probes.Knock(new(address, NodeProber.ProxyPort), cancel),
            probes.Knock(new(address, NodeProber.KubeletPort), cancel)
        );
        return knocks.Any(knock => knock != KnockResult.Dropped);
    }
}
