using Ballast.ApiMachinery.Selectors;
using Ballast.Client.Informers;
using Ballast.ControllerManager.Nodes;
using k8s.Models;

namespace Ballast.ControllerManager.TaintEviction;

/// <summary>
/// Tells the five minutes that admission gives every pod from the same toleration that its author wrote. The pod does not say, so its
/// template or its managed fields have to. In doubt it is the pod's own.
/// </summary>
internal sealed class DefaultTolerations(ControllerContext context)
{
    public static readonly V1Taint Unreachable = new() { Key = Taints.Unreachable, Effect = Taints.NoExecute };

    private readonly Store<V1ReplicaSet> _replicaSets = context.Informers.For<V1ReplicaSet>().Store;
    private readonly Store<V1StatefulSet> _statefulSets = context.Informers.For<V1StatefulSet>().Store;
    private readonly Store<V1Job> _jobs = context.Informers.For<V1Job>().Store;

    /// <summary>The pod's tolerations, without the default one for a node that is unreachable.</summary>
    public async Task<IList<V1Toleration>?> OwnAsync(V1Pod pod, CancellationToken cancel) =>
        pod.Spec.Tolerations?.Where(t => t.Tolerates(Unreachable)).ToList()
            is [{ Key: Taints.Unreachable, OperatorProperty: "Exists", Effect: Taints.NoExecute, TolerationSeconds: 300 } only]
        && !await MayBeWrittenAsync(pod, cancel)
            ? [.. pod.Spec.Tolerations.Where(t => !ReferenceEquals(t, only))]
            : pod.Spec.Tolerations;

    private async Task<bool> MayBeWrittenAsync(V1Pod pod, CancellationToken cancel)
    {
        if (TemplateOf(pod) is { } template)
            return Tolerations.Tolerate(template.Spec?.Tolerations, Unreachable);
        // Caches drop the managed fields. What admission adds has no manager, but the list is owned as a whole.
        var stored = await context.Client.Resources<V1Pod>().FindAsync(pod.Namespace(), pod.Name(), cancel);
        return stored?.Metadata.ManagedFields is not [_, ..] managers
            || managers.Any(manager => $"{manager.FieldsV1}".Contains("\"f:tolerations\"", StringComparison.Ordinal));
    }

    private V1PodTemplateSpec? TemplateOf(V1Pod pod) =>
        _replicaSets.ControllerOf(pod)?.Spec?.Template
        ?? _statefulSets.ControllerOf(pod)?.Spec?.Template
        ?? _jobs.ControllerOf(pod)?.Spec?.Template;
}
