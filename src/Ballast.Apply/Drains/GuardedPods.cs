using Ballast.ApiMachinery.Selectors;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Apply.Drains;

/// <param name="Pods">Those that a drain has to ask the budget for.</param>
internal sealed record GuardedPods(V1PodDisruptionBudget Budget, IReadOnlyList<V1Pod> Pods)
{
    public string Name => $"{ObjectKey.Of(Budget)}";

    /// <summary>
    /// The custom kind that owns it or its pods. Rook, Longhorn and databases change such a budget when a node is cordoned.
    /// </summary>
    public string? Operator =>
        Pods.SelectMany(pod => pod.OwnerReferences() ?? [])
            .Concat(Budget.OwnerReferences() ?? [])
            .FirstOrDefault(owner => owner.ApiVersion.Contains('.', StringComparison.Ordinal))
            ?.Kind;

    /// <param name="pods">Of the budget's namespace.</param>
    public static GuardedPods Of(V1PodDisruptionBudget budget, IEnumerable<V1Pod> pods)
    {
        var selector = LabelSelector.From(budget.Spec.Selector);
        return new(budget, [.. pods.Where(pod => selector.Matches(pod.Metadata.Labels))]);
    }
}
