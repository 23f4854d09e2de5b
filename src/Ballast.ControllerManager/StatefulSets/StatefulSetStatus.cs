using Ballast.ComponentBase;
using Ballast.ControllerManager.Pods;
using k8s.Models;

namespace Ballast.ControllerManager.StatefulSets;

/// <summary>Computes a StatefulSet's status from its pods.</summary>
internal static class StatefulSetStatus
{
    /// <param name="set">The set, with its last status.</param>
    /// <param name="pods">All its pods.</param>
    /// <param name="current">The name of the revision that the last finished rollout left.</param>
    /// <param name="update">The name of its template's revision.</param>
    public static V1StatefulSetStatus Of(
        V1StatefulSet set,
        List<V1Pod> pods,
        string current,
        string update,
        DateTime now,
        KubernetesVersion version
    )
    {
        var ready = pods.FindAll(p => p.Status?.Phase == "Running" && p.IsReady);
        var staying = pods.FindAll(p => !p.IsTerminating);
        var status = (set.Status ?? new()) with
        {
            ObservedGeneration = set.Metadata.Generation,
            Replicas = pods.Count,
            ReadyReplicas = ready.Count,
            AvailableReplicas = ready.Count(p => p.IsAvailable(set.Spec.MinReadySeconds ?? 0, now)),
            CurrentReplicas = staying.Count(p => p.Revision == current),
            UpdatedReplicas = staying.Count(p => p.Revision == update),
            CurrentRevision = current,
            UpdateRevision = update,
            CollisionCount = set.Status?.CollisionCount ?? 0,
        };
        // A surplus pod does not stand in for a missing one, which the partition may hold at the current revision.
        var hasSurplus = pods.Exists(p => !set.Wants(set.OrdinalOf(p)!.Value));
        var isComplete = !hasSurplus && status.UpdatedReplicas == set.Size && status.ReadyReplicas == set.Size;
        var advances = set.Spec.UpdateStrategy?.Type != "OnDelete" || version.Minor >= 37;
        return isComplete && advances ? status with { CurrentRevision = update, CurrentReplicas = status.UpdatedReplicas } : status;
    }
}
