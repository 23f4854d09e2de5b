using Ballast.Scheduler.Cache;
using Ballast.Scheduler.Configuration;
using Ballast.Scheduler.Framework;

namespace Ballast.Scheduler.Plugins.NodeResources;

/// <summary>Prefers nodes whose resources the pod brings into balance, or at least not out of it.</summary>
internal sealed class BalancedAllocationPlugin(NodeResourcesBalancedAllocationArgs args) : IPreScorePlugin, IScorePlugin, INodeLocalPlugin
{
    private readonly ResourceSpec[] _resources = [.. args.Resources];

    public string Name => "NodeResourcesBalancedAllocation";

    // A pod that asks for nothing changes no balance.
    public Status? PreScore(CycleState state, PodInfo pod, Snapshot snapshot, IReadOnlyList<NodeInfo> nodes) =>
        _resources.All(r => pod.Requests[r.Name] == 0) ? Status.Skip : null;

    /// <summary>75 if the balance stays as it is, 50 if it is lost and 100 if it is won.</summary>
    public long Score(CycleState state, PodInfo pod, NodeInfo node)
    {
        Span<double> with = stackalloc double[_resources.Length];
        Span<double> without = stackalloc double[_resources.Length];
        var count = 0;
        for (var i = 0; i < _resources.Length; i++)
        {
            var use = ResourceUse.Of(_resources[i].Name, pod.Requests, node.Requested, node, state);
            if (use.Capacity == 0)
                continue;
            with[count] = Math.Min(1, (double)use.Requested / use.Capacity);
            without[count++] = Math.Min(1, (double)use.Before / use.Capacity);
        }
        return Scores.Max / 2 + (Scores.Max / 2 + Balance(with[..count]) - Balance(without[..count])) / 2;
    }

    /// <summary>100 if all shares are equal; less by their standard deviation.</summary>
    private static long Balance(ReadOnlySpan<double> shares)
    {
        double deviation = 0;
        if (shares.Length == 2)
            deviation = Math.Abs((shares[0] - shares[1]) / 2);
        else if (shares.Length > 2)
        {
            double sum = 0,
                squares = 0;
            foreach (var share in shares)
                sum += share;
            foreach (var share in shares)
                squares += (share - sum / shares.Length) * (share - sum / shares.Length);
            deviation = Math.Sqrt(squares / shares.Length);
        }
        return (long)((1 - deviation) * Scores.Max);
    }
}
