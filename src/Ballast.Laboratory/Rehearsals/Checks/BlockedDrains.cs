using Ballast.Admin;
using Ballast.Admin.Rollouts;
using Ballast.ApiMachinery.Selectors;
using Ballast.Apply.Drains;
using Ballast.Client;
using Ballast.ComponentBase.Waiting;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Laboratory.Rehearsals.Checks;

/// <summary>
/// The PodDisruptionBudgets that would block a drain. Evictions are tried as dry runs. Where a node has more pods of a budget
/// than may go at once, the drain needs their replacements to run elsewhere, so that node is really drained of them.
/// </summary>
internal sealed class BlockedDrains(ApiClient api, StoredState backup, TimeProvider time)
{
    private const string Budgets = "poddisruptionbudgets.policy";

    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(250);

    /// <summary>A hollow pod is Ready at once. If no eviction passes for this long, none will.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    private readonly ResourceClient<V1Pod> _pods = api.Resources<V1Pod>();

    public List<Finding> Findings { get; } = [];

    public List<string> NotChecked { get; } = [];

    public async Task TryAsync(CancellationToken cancel)
    {
        List<(string Node, GuardedPods Budget)> crowded = [];
        foreach (var budget in await ListAsync(cancel))
        {
            if (FailsOnlyHere(budget.Budget))
                NotChecked.Add($"the budget {budget.Name}: the copy cannot ask what controls its pods for its scale");
            else if (!await IsRefusedAtOnceAsync(budget, cancel) && CrowdedNodeOf(budget) is { } node)
                crowded.Add((node, budget));
        }
        foreach (var onNode in crowded.GroupBy(entry => entry.Node, entry => entry.Budget))
            await DrainAsync(onNode.Key, [.. onNode], cancel);
    }

    private async Task<List<GuardedPods>> ListAsync(CancellationToken cancel)
    {
        List<GuardedPods> all = [];
        var budgets = await api.Resources<V1PodDisruptionBudget>().ListAsync(ListScope.All, cancel);
        foreach (var inNamespace in budgets.Items.GroupBy(budget => budget.Namespace()))
        {
            var pods = (await _pods.ListAsync(new(inNamespace.Key), cancel)).Items.Where(IsInTheWay).ToList();
            all.AddRange(inNamespace.Select(budget => GuardedPods.Of(budget, pods)));
        }
        return all;

        static bool IsInTheWay(V1Pod pod) =>
            pod is { Spec.NodeName: not (null or ClusterCopy.HostName), Status.Phase: "Running", Metadata.DeletionTimestamp: null }
            && NodeDrain.Evicts(pod);
    }

    /// <summary>The scale of a custom controller may come from a webhook or an aggregated API.</summary>
    private bool FailsOnlyHere(V1PodDisruptionBudget budget) =>
        HasFailed(budget) && !HasFailed(backup.Find($"poddisruptionbudgets/{ObjectKey.Of(budget)}")?.As<V1PodDisruptionBudget>());

    private static bool HasFailed(V1PodDisruptionBudget? budget) => budget?.Status?.Conditions?.Any(c => c.Reason == "SyncFailed") == true;

    private async Task<bool> IsRefusedAtOnceAsync(GuardedPods budget, CancellationToken cancel)
    {
        var nodes = new SortedSet<string>(StringComparer.Ordinal);
        var why = "";
        // The answer depends only on which budgets select a pod, and on whether it is Ready.
        foreach (var alike in budget.Pods.GroupBy(pod => (pod.IsReady, string.Join(',', pod.Labels() ?? new Dictionary<string, string>()))))
        {
            if (await RefusalAsync(alike.First(), isDryRun: true, cancel) is not { } refusal)
                continue;
            nodes.UnionWith(alike.Select(pod => pod.Spec.NodeName));
            why = refusal;
        }
        if (nodes.Count > 0)
            Block(budget, Names.Some(nodes), why);
        return nodes.Count > 0;
    }

    /// <summary>The node with most of the budget's pods, if they cannot all go at once.</summary>
    private string? CrowdedNodeOf(GuardedPods budget)
    {
        var fullest = budget.Pods.GroupBy(pod => pod.Spec.NodeName).MaxBy(pods => pods.Count());
        if (fullest is null || fullest.Count() <= budget.Budget.Status?.DisruptionsAllowed)
            return null;
        if (fullest.All(IsReplacedHere))
            return fullest.Key;
        NotChecked.Add($"the budget {budget.Name}: a drain of {fullest.Key} waits for new pods that need a controller from outside");
        return null;
    }

    private static bool IsReplacedHere(V1Pod pod) =>
        pod.GetController() is { ApiVersion: "apps/v1" or "v1" or "batch/v1" }
        && pod.Spec is { SchedulerName: "default-scheduler", ResourceClaims: null or [] }
        && pod.Spec.Volumes?.Any(volume => volume.Ephemeral is not null) != true;

    private async Task DrainAsync(string node, IReadOnlyList<GuardedPods> budgets, CancellationToken cancel)
    {
        var cordon = new NodeCordon(api, node);
        await cordon.SetAsync(cancel);
        await Task.WhenAll(budgets.Select(budget => EmptyAsync(node, budget, cancel)));
        await cordon.LiftAsync(cancel);
        // As an upgrade does, give the pods that wait for this node the time to come back.
        await new Poll(PollEvery, Timeout, time).UntilAsync(
            async () => (await Task.WhenAll(budgets.Select(budget => StuckAsync(budget, cancel)))).All(reason => reason is null),
            cancel
        );
    }

    private async Task EmptyAsync(string node, GuardedPods budget, CancellationToken cancel)
    {
        foreach (var pod in budget.Pods.Where(pod => pod.Spec.NodeName == node))
        {
            string? refusal = null;
            var poll = new Poll(PollEvery, Timeout, time);
            if (await poll.UntilAsync(async () => (refusal = await RefusalAsync(pod, isDryRun: false, cancel)) is null, cancel))
                continue;
            Block(budget, node, await StuckAsync(budget, cancel) is { } reason ? $"no new pod can run elsewhere: {reason}" : refusal!);
            return;
        }
    }

    /// <summary>Why the scheduler finds no node for one of the budget's new pods; null if there is no such pod.</summary>
    private async Task<string?> StuckAsync(GuardedPods budget, CancellationToken cancel)
    {
        var selector = LabelSelector.From(budget.Budget.Spec.Selector);
        var waiting = await _pods.ListAsync(new(budget.Budget.Namespace(), FieldSelector: "spec.nodeName="), cancel);
        return waiting
            .Items.Where(pod => selector.Matches(pod.Metadata.Labels))
            .SelectMany(pod => pod.Status?.Conditions ?? [])
            .FirstOrDefault(condition => condition is { Type: "PodScheduled", Status: "False" })
            ?.Message;
    }

    /// <returns>Null if the pod may go, or is gone.</returns>
    private async Task<string?> RefusalAsync(V1Pod pod, bool isDryRun, CancellationToken cancel)
    {
        var eviction = new V1Eviction
        {
            ApiVersion = "policy/v1",
            Kind = "Eviction",
            Metadata = new() { Name = pod.Name(), NamespaceProperty = pod.Namespace() },
            DeleteOptions = new()
            {
                DryRun = isDryRun ? ["All"] : null,
                Preconditions = new() { Uid = pod.Uid() },
            },
        };
        try
        {
            await _pods.PostAsync(pod.Namespace(), pod.Name(), "eviction", eviction, cancel);
            return null;
        }
        catch (HttpOperationException refused)
        {
            return refused.IsNotFound || refused.IsConflict || refused.IsNamespaceTerminating
                ? null
                : refused.Status?.Details?.Causes?.FirstOrDefault()?.Message ?? refused.StatusMessage;
        }
    }

    private void Block(GuardedPods budget, string nodes, string why)
    {
        lock (Findings)
        {
            if (budget.Operator is { } kind)
                NotChecked.Add($"the budget {budget.Name}: it blocks {nodes} in the copy, where no operator of {kind} can lift it");
            else
                Findings.Add(new("drain", Breaks: true, Budgets, budget.Name, $"blocks {nodes}: {why}"));
        }
    }
}
