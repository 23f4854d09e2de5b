using Ballast.Client.Informers;
using Ballast.Scheduler.Cache;
using Ballast.Scheduler.Configuration;
using Ballast.Scheduler.Extenders;
using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Queue;
using k8s.Models;

namespace Ballast.Scheduler.Plugins.DefaultPreemption;

/// <summary>When no node fits, deletes less important pods from the node where that hurts least, and nominates the pod to it.</summary>
internal sealed class DefaultPreemptionPlugin(
    DefaultPreemptionArgs args,
    Store<V1PodDisruptionBudget> budgets,
    IReadOnlyList<HttpExtender> extenders,
    Evictions evictions,
    Random random
) : IPostFilterPlugin, IPreEnqueuePlugin, IEnqueueExtensions
{
    private static readonly Status NotHelpful = Status.Unresolvable("DefaultPreemption", "Preemption is not helpful for scheduling");

    private SchedulingProfile? _profile;

    public string Name => "DefaultPreemption";

    // A victim's deletion may lift the gate. The other plugins decide whether the pod then fits.
    public IReadOnlyList<QueueingHint> Events { get; } = [new(ClusterEvents.AssignedPodDeleted, (_, _) => false)];

    public void Attach(SchedulingProfile profile) => _profile = profile;

    public Status? PreEnqueue(PodInfo pod) =>
        evictions.AreUnderWayFor(pod.Uid) ? Status.Unresolvable(Name, "waiting for the preemption for this pod to be finished") : null;

    public async ValueTask<PostFilterResult> PostFilterAsync(
        CycleState state,
        PodInfo pod,
        Snapshot snapshot,
        IReadOnlyDictionary<string, Status> nodeStatuses,
        CancellationToken cancel
    )
    {
        SchedulerMetrics.PreemptionAttempts.Inc();
        if (Ineligible(pod, snapshot, nodeStatuses) is { } reason)
            return new(null, $"preemption: {reason}");
        var (candidates, refusals) = FindCandidates(state, pod, snapshot, nodeStatuses);
        if (candidates.Count == 0)
        {
            foreach (var (node, status) in nodeStatuses)
                if (status.Code != StatusCode.Unschedulable)
                    refusals[node] = NotHelpful;
            return new("", $"preemption: {new FitError(snapshot.Nodes.Count, refusals).Message}");
        }
        foreach (var extender in extenders.Where(e => e.Preempts && e.IsInterested(pod)))
            candidates = await AskAsync(extender, pod, snapshot, candidates, cancel);
        if (candidates.Count == 0)
            return new(null, "preemption: no candidate node for preemption");
        var best = Candidate.Best(candidates);
        await evictions.StartAsync(pod, best, cancel);
        return new(
            best.Node,
            $"preemption: found a potential placement for pod on node {best.Node}, preempting {best.Victims.Count} victims"
        );
    }

    private static string? Ineligible(PodInfo pod, Snapshot snapshot, IReadOnlyDictionary<string, Status> nodeStatuses)
    {
        if (pod.Pod.Spec.PreemptionPolicy == "Never")
            return "not eligible due to preemptionPolicy=Never.";
        if (pod.Pod.Status?.NominatedNodeName is not { Length: > 0 } nominated)
            return null;
        // Do not wait for a node that has become infeasible.
        if (nodeStatuses.GetValueOrDefault(nominated)?.Code == StatusCode.UnschedulableAndUnresolvable)
            return null;
        return snapshot.Find(nominated)?.Pods.Any(p => p.Priority < pod.Priority && IsGoingByPreemption(p)) == true
            ? "not eligible due to a terminating pod on the nominated node."
            : null;
    }

    private static bool IsGoingByPreemption(PodInfo pod) =>
        pod.IsTerminating
        && pod.Pod.Status?.Conditions?.FirstOrDefault(c => c.Type == "DisruptionTarget")
            is { Status: "True", Reason: "PreemptionByScheduler" };

    private (List<Candidate> Candidates, Dictionary<string, Status> Refusals) FindCandidates(
        CycleState state,
        PodInfo pod,
        Snapshot snapshot,
        IReadOnlyDictionary<string, Status> nodeStatuses
    )
    {
        var nodes = nodeStatuses.Where(s => s.Value.Code == StatusCode.Unschedulable).Select(s => snapshot.Find(s.Key)!).ToArray();
        var enough = Math.Min(
            nodes.Length,
            Math.Max(nodes.Length * args.MinCandidateNodesPercentage / 100, args.MinCandidateNodesAbsolute)
        );
        var start = nodes.Length == 0 ? 0 : random.Next(nodes.Length);
        var search = new VictimSearch(_profile!, budgets.List());
        var candidates = new List<Candidate>();
        var refusals = new Dictionary<string, Status>();
        var harmless = false;
        for (var i = 0; i < nodes.Length; i++)
        {
            var node = nodes[(start + i) % nodes.Length];
            var (candidate, refusal) = search.Search(state, pod, node);
            if (candidate is null)
                refusals[node.Name] = refusal!;
            else
                candidates.Add(candidate);
            harmless |= candidate is { PdbViolations: 0 };
            // A candidate that violates no budget is worth stopping for; one that does is not.
            if (candidates.Count >= enough && harmless)
                break;
        }
        return (candidates, refusals);
    }

    /// <summary>The candidates that the extender leaves, with the victims that it names: any pods of the node.</summary>
    private static async Task<List<Candidate>> AskAsync(
        HttpExtender extender,
        PodInfo pod,
        Snapshot snapshot,
        List<Candidate> candidates,
        CancellationToken cancel
    )
    {
        if (candidates.Count == 0)
            return candidates;
        try
        {
            var left = new List<Candidate>();
            var answer = await extender.PreemptAsync(
                pod,
                candidates.ToDictionary(c => c.Node, c => new Victims([.. c.Victims.Select(v => v.Pod)], c.PdbViolations)),
                cancel
            );
            foreach (var (node, victims) in answer)
            {
                PodInfo Find(MetaPod victim) =>
                    snapshot.Find(node)?.Pods.FirstOrDefault(p => p.Uid == victim.Uid)
                    ?? throw new ExtenderException(
                        $"extender: {extender.Name} claims to preempt pod (UID: {victim.Uid}) on node: {node}, "
                            + "but the pod is not found on that node"
                    );
                PodInfo[] chosen = [.. (victims.Pods ?? []).Distinct().Select(Find).OrderByDescending(v => v.Priority)];
                if (chosen.Length > 0)
                    left.Add(new(node, chosen, (int)victims.PdbViolations));
                else if (!extender.IsIgnorable)
                    throw new ExtenderException($"expected at least one victim pod on node \"{node}\"");
            }
            return left;
        }
        catch (ExtenderException) when (extender.IsIgnorable)
        {
            return candidates;
        }
    }
}
