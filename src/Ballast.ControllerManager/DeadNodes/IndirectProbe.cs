using Ballast.Client.Nodes;
using Ballast.ControllerManager.Nodes;
using k8s.Models;

namespace Ballast.ControllerManager.DeadNodes;

/// <summary>
/// Who is asked whether a node is gone: a few, whatever the cluster's size. One that reaches it saves it. Only workers can confirm,
/// because control planes that are cut off together reach nobody.
/// </summary>
/// <param name="Needed">
/// How many of <paramref name="Workers"/> must confirm. Two where there are two, so that one liar is not enough.
/// </param>
internal sealed record IndirectProbe(IReadOnlyList<KubeletAddress> ControlPlanes, IReadOnlyList<KubeletAddress> Workers, int Needed)
{
    private const int MostOfEach = 4;

    public static IndirectProbe Of(V1Node node, IReadOnlyList<V1Node> all, Random random)
    {
        var others = all.Where(other => other.Name() != node.Name() && KubeletAddress.Of(other) is not null).ToList();
        var workers = others.Where(other => !other.IsReserved).ToList();
        var elsewhere = workers.Where(other => ZoneEvictions.ZoneOf(other) != ZoneEvictions.ZoneOf(node)).ToList();
        // Counted among all workers: a node that moves itself into a zone of its own must not become the only prober.
        var needed = Math.Clamp(workers.Count, 1, 2);
        var askedControlPlanes = Pick(others.Where(other => other.IsReserved));
        var askedWorkers = Pick(elsewhere.Count >= needed ? elsewhere : workers);
        return new IndirectProbe(askedControlPlanes, askedWorkers, needed);

        List<KubeletAddress> Pick(IEnumerable<V1Node> nodes) =>
            [
                .. nodes
                    .Where(other => other.IsReady || other.IsUnheard)
                    .OrderBy(_ => random.Next())
                    .Take(MostOfEach)
                    .Select(other => KubeletAddress.Of(other)!),
            ];
    }

    /// <summary>True once enough have confirmed, if by then nobody has reached the node. It does not wait for the other answers.</summary>
    public async Task<bool> ConfirmAsync(KubeletAddress node, IKubelets kubelets, CancellationToken cancel)
    {
        using var done = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        List<Task<(KubeletAddress Prober, bool? Reaches)>> answers = [.. ControlPlanes.Concat(Workers).Select(AskAsync)];
        try
        {
            var confirmed = 0;
            await foreach (var answer in Task.WhenEach(answers))
            {
                var (prober, reaches) = await answer;
                if (reaches is true)
                    return false;
                if (reaches is false && Workers.Contains(prober))
                    confirmed++;
                if (confirmed == Needed)
                    return true;
            }
            return false;
        }
        finally
        {
            await done.CancelAsync();
        }

        async Task<(KubeletAddress, bool?)> AskAsync(KubeletAddress prober) =>
            (prober, await kubelets.ReachesAsync(prober, node, done.Token));
    }
}
