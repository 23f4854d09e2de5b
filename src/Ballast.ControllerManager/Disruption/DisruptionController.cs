using Ballast.ApiMachinery.Selectors;
using Ballast.Client;
using Ballast.Client.Events;
using Ballast.Client.Informers;
using Ballast.ComponentBase.Supervision;
using Ballast.ControllerManager.Ownership;
using Ballast.ControllerManager.Pods;
using k8s.Models;

namespace Ballast.ControllerManager.Disruption;

/// <summary>Counts for every PodDisruptionBudget how many of its pods may be evicted now.</summary>
public sealed class DisruptionController : ObjectController<V1PodDisruptionBudget>
{
    /// <summary>An eviction that was granted and whose pod is still here after so long has failed.</summary>
    private static readonly TimeSpan DeletionTimeout = TimeSpan.FromMinutes(2);

    private readonly StaleDisruptions _stale;
    private readonly Store<V1Pod> _pods;
    private readonly ScaleOfController _scales;

    public DisruptionController(ControllerContext context)
        : base(context, "disruption", context.Options.ConcurrentDisruptionSyncs)
    {
        _scales = new ScaleOfController(context);
        _stale = new StaleDisruptions(context);
        _pods = WakeOn<V1Pod>(BudgetsOf).Store;
    }

    /// <inheritdoc/>
    public override Task RunAsync(CancellationToken cancel) => Supervisor.RunAsync([base.RunAsync, _stale.RunAsync], cancel);

    private List<ObjectKey> BudgetsOf(V1Pod pod)
    {
        var ns = pod.Metadata.NamespaceProperty;
        var name = pod.Metadata.Name;
        List<ObjectKey> budgets = [.. Items.InNamespace(ns).Selecting(b => LabelSelector.From(b.Spec.Selector), pod.Metadata.Labels)];
        if (budgets.Count > 1)
            Context.Events.Event(
                pod,
                EventType.Warning,
                "MultiplePodDisruptionBudgets",
                $"Pod \"{ns}\"/\"{name}\" matches multiple PodDisruptionBudgets.  Chose \"{budgets[0].Name}\" arbitrarily."
            );
        return budgets;
    }

    private protected override async Task SyncAsync(V1PodDisruptionBudget budget, CancellationToken cancel)
    {
        var selector = LabelSelector.From(budget.Spec.Selector);
        var pods = _pods.InNamespace(budget.Metadata.NamespaceProperty).Where(p => selector.Matches(p.Metadata.Labels)).ToList();
        if (pods.Count == 0)
            Context.Events.Event(budget, EventType.Normal, "NoPods", "No matching pods found");
        V1PodDisruptionBudgetStatus status;
        Exception? failure = null;
        try
        {
            var (expected, desired) = await CountsAsync(budget, pods, cancel);
            status = Status(budget, pods, expected, desired);
        }
        catch (Exception problem) when (problem.IsApiFailure || problem is NoScaleException)
        {
            failure = problem is NoScaleException ? null : problem; // the API may answer next time
            Context.Events.Event(
                budget,
                EventType.Warning,
                "CalculateExpectedPodCountFailed",
                $"Failed to calculate the number of expected pods: {problem.ApiMessage}"
            );
            // Fail safe: what cannot be counted must not be disrupted.
            status = (budget.Status ?? new()) with
            {
                DisruptionsAllowed = 0,
                ObservedGeneration = budget.Metadata.Generation,
                Conditions = Conditions(budget, "SyncFailed", "False", problem.ApiMessage),
            };
        }
        if (!Json.Same(budget.Status, status))
            await Client.UpdateStatusAsync(budget with { Status = status }, cancel);
        if (failure is not null)
            throw failure;
    }

    private V1PodDisruptionBudgetStatus Status(V1PodDisruptionBudget budget, List<V1Pod> pods, int expected, int desired)
    {
        var disrupted = StillDisrupted(budget, pods);
        var healthy = pods.Count(p => p.IsReady && !p.IsTerminating && !disrupted.ContainsKey(p.Metadata.Name));
        var allowed = expected > 0 ? Math.Max(0, healthy - desired) : 0;
        return (budget.Status ?? new()) with
        {
            ObservedGeneration = budget.Metadata.Generation,
            ExpectedPods = expected,
            DesiredHealthy = desired,
            CurrentHealthy = healthy,
            DisruptionsAllowed = allowed,
            DisruptedPods = disrupted.Count == 0 ? null : disrupted,
            Conditions =
                allowed > 0 ? Conditions(budget, "SufficientPods", "True", "") : Conditions(budget, "InsufficientPods", "False", ""),
        };
    }

    /// <summary>
    /// The pods whose eviction was granted and that are not yet terminating. They are rechecked when the timeout expires.
    /// </summary>
    private Dictionary<string, DateTime?> StillDisrupted(V1PodDisruptionBudget budget, List<V1Pod> pods)
    {
        var disrupted = new Dictionary<string, DateTime?>();
        foreach (var pod in pods.Where(p => !p.IsTerminating))
        {
            if (
                budget.Status?.DisruptedPods is not { } granted
                || !granted.TryGetValue(pod.Metadata.Name, out var at)
                || at is not { } since
            )
                continue;
            var remaining = since.Plus(DeletionTimeout) - Context.Now;
            if (remaining <= TimeSpan.Zero)
            {
                Context.Events.Event(
                    pod,
                    EventType.Warning,
                    "NotDeleted",
                    $"Pod was expected by PDB {ObjectKey.Of(budget)} to be deleted but it wasn't"
                );
                continue;
            }
            disrupted[pod.Metadata.Name] = since;
            Queue.AddAfter(ObjectKey.Of(budget), remaining);
        }
        return disrupted;
    }

    private async Task<(int Expected, int Desired)> CountsAsync(V1PodDisruptionBudget budget, List<V1Pod> pods, CancellationToken cancel)
    {
        if (budget.Spec.MaxUnavailable is { Value: not null } unavailable)
        {
            var expected = await ExpectedAsync(budget, pods, cancel);
            return (expected, Math.Max(0, expected - PodShare.Of(unavailable, expected, roundUp: true)));
        }
        if (budget.Spec.MinAvailable is not { Value: not null } available)
            return (0, 0);
        var all = available.Value.EndsWith('%') ? await ExpectedAsync(budget, pods, cancel) : pods.Count;
        return (all, PodShare.Of(available, all, roundUp: true));
    }

    /// <summary>The sizes of all controllers of the pods: pods that are missing count too.</summary>
    private async Task<int> ExpectedAsync(V1PodDisruptionBudget budget, List<V1Pod> pods, CancellationToken cancel)
    {
        var managed = pods.FindAll(p => p.Metadata.ControllerReference is not null);
        if (managed.Count < pods.Count)
            Context.Events.Event(
                budget,
                EventType.Warning,
                "UnmanagedPods",
                $"Pods selected by this PodDisruptionBudget (selector: {SelectorText.Of(budget.Spec.Selector)}) were found to be "
                    + "unmanaged. As a result, the status of the PDB cannot be calculated correctly, which may result in undefined "
                    + "behavior. To account for these pods please set \".spec.minAvailable\" field of the PDB to an integer value."
            );
        var scales = new Dictionary<string, int>();
        foreach (var siblings in managed.GroupBy(p => p.Metadata.ControllerReference!.Uid))
        {
            try
            {
                var found = await _scales.FindAsync(siblings.First(), cancel);
                scales[found.Uid] = found.Scale;
            }
            catch (NoScaleException) when (siblings.All(p => p.IsTerminal))
            {
                // The finished pods of a Job with the same labels must not block every drain.
            }
        }
        return scales.Values.Total(one => one);
    }

    private IList<V1Condition> Conditions(V1PodDisruptionBudget budget, string reason, string status, string message)
    {
        var condition = new V1Condition
        {
            Type = "DisruptionAllowed",
            Status = status,
            Reason = reason,
            Message = message,
            ObservedGeneration = budget.Metadata.Generation,
        };
        return (budget.Status?.Conditions).With(condition, Context.Now);
    }
}
