using Ballast.LoadBalancer.Backends;

namespace Ballast.LoadBalancer.Balancing;

/// <summary>
/// The server with the fewest open connections; ties are round-robin. API connections live long, so their number is the load.
/// </summary>
internal sealed class LeastConnectionsPolicy : IBalancingPolicy
{
    // Every node has a balancer, and their first connections must not all go to the same server.
    private int _turn = Random.Shared.Next();

    public string Name => "LeastConnections";

    public Backend Pick(IReadOnlyList<Backend> candidates)
    {
        var start = (int)((uint)Interlocked.Increment(ref _turn) % (uint)candidates.Count);
        var best = candidates[start];
        for (var i = 1; i < candidates.Count; i++)
        {
            var candidate = candidates[(start + i) % candidates.Count];
            if (candidate.Connections < best.Connections)
                best = candidate;
        }
        return best;
    }
}
