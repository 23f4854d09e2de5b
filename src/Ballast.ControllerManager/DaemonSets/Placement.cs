using Ballast.ApiMachinery.Selectors;
using Ballast.ControllerManager.ControllerRevisions;
using Ballast.ControllerManager.Nodes;
using Ballast.ControllerManager.Pods;
using k8s.Models;

namespace Ballast.ControllerManager.DaemonSets;

/// <summary>A node's eligibility for a DaemonSet.</summary>
/// <param name="ShouldRun">It should have a pod.</param>
/// <param name="MayStay">A pod that it has may stay: new ones are kept off, and running ones are not evicted.</param>
internal readonly record struct Fit(bool ShouldRun, bool MayStay);

/// <summary>
/// Which nodes a DaemonSet's pods are for, and how they get there: the scheduler binds each to the one node that its affinity names.
/// No I/O.
/// </summary>
internal static class Placement
{
    private const string NodeNameField = "metadata.name";
    private static readonly IDictionary<string, string> NoLabels = new Dictionary<string, string>();

    /// <summary>DaemonSet pods stay whatever happens to their node.</summary>
    private static readonly V1Toleration[] Always =
    [
        Exists(Taints.NotReady, Taints.NoExecute),
        Exists(Taints.Unreachable, Taints.NoExecute),
        Exists("node.kubernetes.io/disk-pressure", Taints.NoSchedule),
        Exists("node.kubernetes.io/memory-pressure", Taints.NoSchedule),
        Exists("node.kubernetes.io/pid-pressure", Taints.NoSchedule),
        Exists(Taints.Unschedulable, Taints.NoSchedule),
    ];

    private static readonly V1Toleration[] OnHostNetwork = [.. Always, Exists("node.kubernetes.io/network-unavailable", Taints.NoSchedule)];

    public static Fit On(V1DaemonSet set, V1Node node)
    {
        var spec = set.Spec.Template.Spec;
        if (
            (!string.IsNullOrEmpty(spec.NodeName) && spec.NodeName != node.Metadata.Name)
            || !NodeSelector.Matches(spec, node.Metadata.Name, node.Metadata.Labels ?? NoLabels)
        )
            return new(false, false);
        var fit = new Fit(true, true);
        foreach (var taint in node.Spec?.Taints ?? [])
        {
            if (taint.Effect is Taints.NoSchedule or Taints.NoExecute && !Tolerates(spec, taint))
                fit = new(false, fit.MayStay && taint.Effect != Taints.NoExecute);
        }
        return fit;
    }

    public static V1Pod NewPod(V1DaemonSet set, string node, string hash)
    {
        var pod = PodFactory.FromTemplate(set.Spec.Template, set);
        var spec = set.Spec.Template.Spec;
        var affinity = spec.Affinity ?? new();
        var own = new V1NodeSelectorTerm
        {
            MatchFields =
            [
                new()
                {
                    Key = NodeNameField,
                    OperatorProperty = "In",
                    Values = [node],
                },
            ],
        };
        var labels = new Dictionary<string, string>(pod.Metadata.Labels ?? NoLabels) { [RevisionData.HashLabel] = hash };
        if (set.GetAnnotation("deprecated.daemonset.template.generation") is { } generation)
            labels["pod-template-generation"] = generation;
        return pod with
        {
            Metadata = pod.Metadata with { Labels = labels },
            Spec = spec with
            {
                // The node was chosen by the template's own terms: this one can take their place.
                Affinity = affinity with
                {
                    NodeAffinity = (affinity.NodeAffinity ?? new()) with
                    {
                        RequiredDuringSchedulingIgnoredDuringExecution = new() { NodeSelectorTerms = [own] },
                    },
                },
                Tolerations = [.. (spec.Tolerations ?? []).Where(t => !Added(spec).Any(a => IsSame(a, t))), .. Added(spec)],
            },
        };
    }

    /// <summary>The node that the pod is on, or is targeted at; null if no DaemonSet placed it.</summary>
    public static string? NodeOf(V1Pod pod) =>
        !string.IsNullOrEmpty(pod.Spec.NodeName)
            ? pod.Spec.NodeName
            : (pod.Spec.Affinity?.NodeAffinity?.RequiredDuringSchedulingIgnoredDuringExecution?.NodeSelectorTerms ?? [])
                .SelectMany(t => t.MatchFields ?? [])
                .FirstOrDefault(f => f is { Key: NodeNameField, OperatorProperty: "In", Values.Count: 1 })
                ?.Values[0];

    private static V1Toleration[] Added(V1PodSpec spec) => spec.HostNetwork == true ? OnHostNetwork : Always;

    private static bool Tolerates(V1PodSpec spec, V1Taint taint) =>
        Tolerations.Tolerate(Added(spec), taint) || Tolerations.Tolerate(spec.Tolerations, taint);

    private static bool IsSame(V1Toleration left, V1Toleration right) =>
        (left.Key, left.OperatorProperty, left.Effect, left.Value ?? "")
        == (right.Key, right.OperatorProperty, right.Effect, right.Value ?? "");

    private static V1Toleration Exists(string key, string effect) =>
        new()
        {
            Key = key,
            OperatorProperty = "Exists",
            Effect = effect,
        };
}
