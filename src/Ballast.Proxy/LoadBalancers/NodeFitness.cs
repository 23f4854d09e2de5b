using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Waiting;
using Ballast.Proxy.Nodes;
using Ballast.Proxy.Peers;
using k8s.Models;

namespace Ballast.Proxy.LoadBalancers;

/// <summary>All that this kube-proxy knows of why its node would not serve a Service's address. A cordon is no reason.</summary>
internal sealed class NodeFitness(
    ClusterNodes nodes,
    SyncLoop rules,
    ApiContact api,
    NetworkFailures network,
    PeerHealth health,
    PodPathProber paths,
    PathMtuProber sizes,
    ComponentContext context
)
{
    private volatile string? _obstacle;

    /// <summary>As of a second ago, because elections ask ten times a second for each address. Null if there is none.</summary>
    public string? Obstacle => _obstacle;

    /// <summary>Most other nodes do not answer, so most endpoints are out of reach. Routers may still reach this node.</summary>
    private bool IsCutOff =>
        health.Unreachable is { Count: > 0 } unreachable
        && 2 * nodes.Others.Count(node => unreachable.Contains(node.Name())) > nodes.Others.Count();

    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            _obstacle = api.Failure ?? network.OfForwarding ?? OtherObstacle();
            await Ticker.NextAsync(TimeSpan.FromSeconds(1), context.Time, cancel);
        }
    }

    private string? OtherObstacle() =>
        rules.IsStuck ? "its rules are no longer updated"
        : !nodes.IsOwnEligible ? "its Node is deleted, or about to be"
        : IsCutOff ? "most other nodes do not answer it"
        : paths.AreMostBroken ? "it cannot reach the pods of most other nodes"
        : sizes.AreMostTooNarrow ? "its large packets to most other nodes are lost"
        : null;
}
