using System.Diagnostics;
using Ballast.Scheduler.Cache;
using Ballast.Scheduler.Extenders;
using Ballast.Scheduler.Framework;

namespace Ballast.Scheduler;

/// <summary>Picks a node for a pod: filters, scores, and draws among the best. Used by the scheduling loop only.</summary>
/// <param name="percentageOfNodesToScore">The default for profiles that do not set it; 0 adapts to the cluster's size.</param>
/// <param name="random">Breaks ties.</param>
/// <param name="extenders">Consulted after the plugins.</param>
internal sealed class NodeSelection(int percentageOfNodesToScore, Random random, params IReadOnlyList<HttpExtender> extenders)
{
    private const int MinFeasibleNodes = 100;
    private const int MinFeasiblePercentage = 5;
    private NodeStatuses _refusals = new(new Snapshot());
    private int _start;

    /// <summary>The node's name, or why there is none.</summary>
    /// <exception cref="ExtenderException">An extender that must not be ignored failed.</exception>
    public async ValueTask<(string? Node, FitError? Error)> SelectAsync(
        SchedulingProfile profile,
        CycleState state,
        PodInfo pod,
        Snapshot snapshot,
        CancellationToken cancel = default
    )
    {
        if (snapshot.Nodes.Count == 0)
            return (null, new FitError(0, new Dictionary<string, Status>()));
        var refusals = _refusals = _refusals.Renewed(snapshot);
        if (profile.RunPreFilter(state, pod, snapshot) is { } rejection)
            return (null, new FitError(snapshot.Nodes.Count, RefuseOthers(snapshot, refusals, rejection), rejection));
        if (await IsFreeAtNominatedAsync(profile, state, pod, snapshot, refusals, cancel) is { } nominated)
            return (nominated, null);

        var started = Stopwatch.GetTimestamp();
        var feasible = FindFeasible(profile, state, pod, snapshot, refusals);
        profile.ObserveFilter(state, started);
        feasible = await AskToFilterAsync(pod, feasible, refusals, cancel);
        switch (feasible.Count)
        {
            case 0:
                // Nodes that were never evaluated, because plugins had ruled them out.
                if (state.Candidates is not null)
                    RefuseOthers(
                        snapshot,
                        refusals,
                        Status.Unresolvable(
                            state.RestrictedBy[0],
                            $"node(s) didn't satisfy plugin(s) [{string.Join(' ', state.RestrictedBy)}]"
                        )
                    );
                return (null, new FitError(snapshot.Nodes.Count, refusals) { RestrictedBy = state.RestrictedBy });
            case 1:
                return (feasible[0].Name, null);
        }
        var scores = profile.RunScore(state, pod, snapshot, feasible);
        await AskToPrioritizeAsync(pod, feasible, scores, cancel);
        return (feasible[Best(scores)].Name, null);
    }

    /// <summary>Room was made for the pod there: take it if it still fits.</summary>
    private async ValueTask<string?> IsFreeAtNominatedAsync(
        SchedulingProfile profile,
        CycleState state,
        PodInfo pod,
        Snapshot snapshot,
        NodeStatuses refusals,
        CancellationToken cancel
    ) =>
        pod.Pod.Status?.NominatedNodeName is { Length: > 0 } name
        && snapshot.Find(name) is { } node
        && profile.RunFilterWithNominated(state, pod, node) is null
        && (await AskToFilterAsync(pod, [node], refusals, cancel)).Count > 0
            ? name
            : null;

    /// <summary>Looks at nodes from where the last pod left off, so that all get their turn, until enough fit.</summary>
    private List<NodeInfo> FindFeasible(SchedulingProfile profile, CycleState state, PodInfo pod, Snapshot snapshot, NodeStatuses refusals)
    {
        ReadOnlySpan<NodeInfo> nodes = state.Candidates is { } candidates
            ? [.. candidates.Select(snapshot.Find).OfType<NodeInfo>()]
            : snapshot.AllNodes;
        var enough = profile.HasScores || extenders.Count > 0 ? EnoughNodes(nodes.Length, profile.PercentageOfNodesToScore) : 1;
        var feasible = new List<NodeInfo>(Math.Min(enough, nodes.Length));
        var seen = 0;
        var next = nodes.Length == 0 ? 0 : _start % nodes.Length;
        for (; seen < nodes.Length && feasible.Count < enough; seen++)
        {
            var node = nodes[next];
            next = next + 1 == nodes.Length ? 0 : next + 1;
            if (profile.RunFilterWithNominated(state, pod, node) is { } refusal)
                refusals.Set(node, refusal);
            else
                feasible.Add(node);
        }
        _start = (_start + seen) % snapshot.Nodes.Count;
        return feasible;
    }

    /// <summary>In a large cluster a good node among many is as good as the best of all, and much cheaper.</summary>
    internal int EnoughNodes(int all, int? percentageOfProfile = null)
    {
        var percentage = percentageOfProfile ?? percentageOfNodesToScore;
        if (all < MinFeasibleNodes)
            return all;
        if (percentage == 0)
            percentage = Math.Max(MinFeasiblePercentage, 50 - all / 125);
        return Math.Max(MinFeasibleNodes, all * percentage / 100);
    }

    private static NodeStatuses RefuseOthers(Snapshot snapshot, NodeStatuses refusals, Status status)
    {
        foreach (var node in snapshot.AllNodes)
            if (refusals.Of(node) is null)
                refusals.Set(node, status);
        return refusals;
    }

    /// <summary>One after the other: each gets what the one before has left.</summary>
    private async ValueTask<List<NodeInfo>> AskToFilterAsync(
        PodInfo pod,
        List<NodeInfo> nodes,
        NodeStatuses refusals,
        CancellationToken cancel
    )
    {
        foreach (var extender in extenders)
        {
            if (nodes.Count == 0)
                break;
            if (!extender.Filters || !extender.IsInterested(pod))
                continue;
            try
            {
                nodes = await extender.FilterAsync(pod, nodes, refusals, cancel);
            }
            catch (ExtenderException) when (extender.IsIgnorable) { }
        }
        return nodes;
    }

    /// <summary>All at once. One that fails gives no scores.</summary>
    private async ValueTask AskToPrioritizeAsync(PodInfo pod, List<NodeInfo> nodes, long[] scores, CancellationToken cancel)
    {
        var asked = extenders.Where(e => e.Prioritizes && e.IsInterested(pod)).Select(AskAsync).ToArray();
        if (asked.Length > 0)
            await Task.WhenAll(asked);

        async Task AskAsync(HttpExtender extender)
        {
            try
            {
                await extender.PrioritizeAsync(pod, nodes, scores, cancel);
            }
            catch (ExtenderException) { }
        }
    }

    private int Best(long[] scores)
    {
        var best = 0;
        var ties = 1;
        for (var i = 1; i < scores.Length; i++)
        {
            if (scores[i] > scores[best])
            {
                best = i;
                ties = 1;
            }
            // Each of k equals ends up chosen with probability 1/k.
            else if (scores[i] == scores[best] && random.Next(++ties) == 0)
                best = i;
        }
        return best;
    }
}
