using Ballast.Admin;
using Ballast.Admin.Rollouts;
using k8s.Models;

namespace Ballast.Apply.Drains;

/// <summary>What draining a node would do, a sentence each.</summary>
/// <param name="Outages">What would be down.</param>
/// <param name="Obstacles">Why the drain cannot end.</param>
/// <param name="Warnings">What it may have to wait for.</param>
internal sealed record DrainForecast(string Node, List<string> Outages, List<string> Obstacles, List<string> Warnings)
{
    /// <summary>What would be down only because the drain of another node has moved its pods here.</summary>
    public List<LaterOutage> LaterOutages { get; init; } = [];
}

/// <param name="After">That other node.</param>
internal sealed record LaterOutage(string After, string Sentence);

/// <summary>Makes the forecasts. An obstacle stops the whole run, so only what is certain counts as one.</summary>
/// <param name="getsNewNodes">Nodes join before the drains, so no pod is known to have nowhere to go.</param>
internal sealed class DrainForecaster(DrainedPods pods, IEnumerable<V1PodDisruptionBudget> budgets, bool getsNewNodes)
{
    private readonly Dictionary<string, DrainForecast> _forecasts = [];

    /// <summary>For the nodes of which there is anything to say.</summary>
    public DrainForecast[] Run()
    {
        var running = pods.All.Where(pod => pod.Metadata.DeletionTimestamp is null).ToList();
        var workloads = running.Where(pod => NodeDrain.ControllerOf(pod) is not null).ToLookup(pod => NodeDrain.ControllerOf(pod)!.Uid);
        foreach (var pod in running.Where(NodeDrain.WouldBeLost))
            AddPodWithoutController(pod);
        var byNamespace = running.Where(pod => pod.Status?.Phase == "Running").ToLookup(pod => pod.Namespace());
        var all = budgets.Select(budget => GuardedPods.Of(budget, byNamespace[budget.Namespace()])).ToList();
        var budgetsOf = all.SelectMany(guarded => guarded.Pods, (guarded, pod) => (Pod: pod.Uid(), guarded))
            .ToLookup(p => p.Pod, p => p.guarded);
        foreach (var workload in workloads)
            AddWorkload([.. workload], isGuarded: workload.Any(pod => budgetsOf.Contains(pod.Uid())));
        foreach (var guarded in all)
            AddBudget(guarded, workloads);
        foreach (var pod in running.Where(pod => budgetsOf[pod.Uid()].Count() > 1))
            AddPodWithSeveralBudgets(pod, [.. budgetsOf[pod.Uid()]], workloads);
        return [.. _forecasts.Values];
    }

    private static string NameOfWorkload(V1Pod pod)
    {
        var owner = NodeDrain.ControllerOf(pod)!;
        var suffix = $"-{pod.GetLabel("pod-template-hash")}";
        return owner.Kind == "ReplicaSet" && owner.Name.EndsWith(suffix, StringComparison.Ordinal)
            ? $"the Deployment {pod.Namespace()}/{owner.Name[..^suffix.Length]}"
            : $"the {owner.Kind} {pod.Namespace()}/{owner.Name}";
    }

    private DrainForecast Of(string node) => _forecasts.TryGetValue(node, out var known) ? known : _forecasts[node] = new(node, [], [], []);

    /// <summary>One that does not restart, such as a CI job's, may have ended by then.</summary>
    private void AddPodWithoutController(V1Pod pod)
    {
        var forecast = Of(pod.Spec.NodeName);
        var sentence = $"{NodeDrain.NameOf(pod)} on {forecast.Node} has no controller, so nobody would recreate it";
        if (pod.Spec.RestartPolicy is "Never" or "OnFailure")
            forecast.Warnings.Add($"{sentence}: the run stops there unless it has ended");
        else
            forecast.Obstacles.Add($"{sentence}; move or delete it");
    }

    private void AddWorkload(List<V1Pod> replicas, bool isGuarded)
    {
        foreach (var pod in replicas.Where(pods.HasLocalVolume))
            Of(pod.Spec.NodeName)
                .Outages.Add($"the pod {NodeDrain.NameOf(pod)} is down while {pod.Spec.NodeName} is drained: it has a local volume");
        var ready = replicas.FindAll(pod => pod.IsReady);
        if (ready.TrueForAll(pods.HasLocalVolume))
            return;
        var name = NameOfWorkload(ready[0]);
        var nodes = ready.Select(pod => pod.Spec.NodeName).Distinct().ToList();
        if (nodes is [var only] && !CanMove(ready[0]))
            Of(only).Outages.Add($"{name} is down while {only} is drained: no other node takes its pods");
        else if (nodes is [var node] && (ready.Count == 1 || !isGuarded))
            Of(node).Outages.Add($"{name} is down until its pods have moved: all that are ready run on {node}");
        else if (nodes is [var one, var other] && !isGuarded && !getsNewNodes && !pods.FitsANodeBut(nodes, ready[0]))
        {
            var sentence =
                $"{name} is down until its pods have moved back: only {one} and {other} take them, and it has no PodDisruptionBudget";
            Of(one).LaterOutages.Add(new(other, sentence));
            Of(other).LaterOutages.Add(new(one, sentence));
        }
    }

    /// <summary>The API refuses to evict such a pod, whatever the budgets allow.</summary>
    private void AddPodWithSeveralBudgets(V1Pod pod, List<GuardedPods> guards, ILookup<string, V1Pod> workloads)
    {
        var forecast = Of(pod.Spec.NodeName);
        var sentence = $"the PodDisruptionBudgets {string.Join(" and ", guards.Select(guarded => guarded.Name))} select the same pod";
        if (guards.Exists(guarded => MayBeLifted(guarded, workloads)))
            forecast.Warnings.Add($"{sentence}: {forecast.Node} drains only if an operator changes that");
        else
            forecast.Obstacles.Add($"{sentence}; delete all but one");
    }

    private void AddBudget(GuardedPods guarded, ILookup<string, V1Pod> workloads)
    {
        if (guarded.Budget.Status is not { ExpectedPods: > 0 } status)
            return;
        var holdsUnready = status.CurrentHealthy < status.DesiredHealthy && guarded.Budget.Spec.UnhealthyPodEvictionPolicy != "AlwaysAllow";
        foreach (var unready in guarded.Pods.Where(pod => holdsUnready && !pod.IsReady))
            Of(unready.Spec.NodeName).Warnings.Add(Waiting(unready.Spec.NodeName));
        foreach (var onNode in guarded.Pods.Where(pod => pod.IsReady).GroupBy(pod => pod.Spec.NodeName))
        {
            var forecast = Of(onNode.Key);
            var spare = status.ExpectedPods - status.DesiredHealthy;
            var why =
                spare <= 0 ? "allows no eviction"
                : onNode.Count(pod => !CanMove(pod)) > spare ? "needs pods that no other node takes"
                : null;
            if (why is not null && !MayBeLifted(guarded, workloads))
                forecast.Obstacles.Add($"the PodDisruptionBudget {guarded.Name} {why}; add a replica or a node, or relax it");
            else if (why is not null)
                forecast.Warnings.Add(
                    $"the PodDisruptionBudget {guarded.Name} {why}: {onNode.Key} drains only if an operator changes that"
                );
            else if (status.DisruptionsAllowed == 0)
                forecast.Warnings.Add(Waiting(onNode.Key));
        }

        string Waiting(string node) => $"the drain of {node} waits until the PodDisruptionBudget {guarded.Name} has more healthy pods";
    }

    /// <summary>
    /// Also a budget for only some pods of a workload: that is how a database guards its primary, which moves at a cordon.
    /// </summary>
    private static bool MayBeLifted(GuardedPods guarded, ILookup<string, V1Pod> workloads)
    {
        var owners = guarded.Pods.Select(pod => NodeDrain.ControllerOf(pod)?.Uid).OfType<string>().Distinct();
        var replicas = owners.Sum(owner => workloads[owner].Count(pod => pod.Status?.Phase == "Running"));
        return guarded.Operator is not null || replicas > guarded.Pods.Count;
    }

    private bool CanMove(V1Pod pod) => !pods.HasLocalVolume(pod) && (getsNewNodes || pods.FitsANodeBut([pod.Spec.NodeName], pod));
}
