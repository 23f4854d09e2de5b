using Ballast.ApiMachinery.Selectors;
using Ballast.ApiMachinery.Serialization;
using Ballast.Scheduler.Cache;
using Ballast.Scheduler.Framework;
using k8s.Models;

namespace Ballast.Scheduler.Plugins.PodTopologySpread;

/// <summary>One topology spread constraint of a pod, prepared for evaluation.</summary>
internal sealed class SpreadConstraint
{
    public const string Hostname = "kubernetes.io/hostname";
    private readonly LabelSelector _selector;
    private readonly bool _honorAffinity;

    public SpreadConstraint(V1TopologySpreadConstraint constraint, LabelSelector selector)
    {
        TopologyKey = constraint.TopologyKey;
        MaxSkew = constraint.MaxSkew;
        MinDomains = constraint.MinDomains ?? 1;
        _selector = selector;
        _honorAffinity = constraint.NodeAffinityPolicy != "Ignore";
        HonorsTaints = constraint.NodeTaintsPolicy == "Honor";
    }

    public string TopologyKey { get; }

    public int MaxSkew { get; }

    public int MinDomains { get; }

    public bool HonorsTaints { get; }

    public bool Matches(PodInfo pod) => _selector.Matches(pod.Labels);

    /// <summary>Whether the node's pods count: those of nodes the pod may not go to say nothing about the spread.</summary>
    public bool Includes(PodInfo pod, NodeInfo node)
    {
        if (_honorAffinity && !NodeSelector.Matches(pod.Pod.Spec, node.Name, node.Labels))
            return false;
        return !HonorsTaints
            || node.Taints.All(t => t.Effect is not ("NoSchedule" or "NoExecute") || Tolerations.Tolerate(pod.Pod.Spec.Tolerations, t));
    }

    /// <summary>For each constraint, the pods that it spreads, as seen from <paramref name="owner"/>, by domain.</summary>
    /// <param name="constraints">The pod's constraints.</param>
    /// <param name="snapshot">The nodes.</param>
    /// <param name="owner">The pod to be placed.</param>
    /// <param name="required">A node without one of these labels weighs in no domain, since it cannot take the pod.</param>
    public static DomainCounts[] Count(SpreadConstraint[] constraints, Snapshot snapshot, PodInfo owner, IReadOnlyList<string> required)
    {
        // What determines which nodes are included. It can be as large as the pod, so all constraints share it.
        var spec = owner.Pod.Spec;
        var labels = string.Join(',', required);
        var nodes = Digest.Of(NodesOf(spec));
        var tolerations = Digest.Of(Array.Exists(constraints, c => c.HonorsTaints) ? JsonCodec.Api.Serialize(spec.Tolerations ?? []) : "");
        return Array.ConvertAll(constraints, c =>
            snapshot.CountByDomain(
                c.TopologyKey,
                new Kind(
                    owner.Namespace,
                    c._selector.IsNothing ? null : c._selector.ToString(),
                    labels,
                    c._honorAffinity ? nodes : 0,
                    c.HonorsTaints ? tolerations : 0
                ),
                node => HasAll(node, required) && c.Includes(owner, node) ? c.CountOn(node, owner) : -1
            )
        );
    }

    /// <summary>As upstream, an empty selector counts no pods.</summary>
    public bool Counts(PodInfo pod, PodInfo owner) =>
        !_selector.IsEverything && pod.Namespace == owner.Namespace && !pod.IsTerminating && Matches(pod);

    public static bool HasAll(NodeInfo node, IReadOnlyList<string> labels)
    {
        for (var i = 0; i < labels.Count; i++)
            if (!node.Labels.ContainsKey(labels[i]))
                return false;
        return true;
    }

    public static SpreadConstraint[] Of(PodInfo pod, string whenUnsatisfiable) =>
        [
            .. (pod.Pod.Spec.TopologySpreadConstraints ?? [])
                .Where(c => c.WhenUnsatisfiable == whenUnsatisfiable)
                .Select(c => new SpreadConstraint(c, LabelSelector.From(WithLabelKeys(c, pod)))),
        ];

    private int CountOn(NodeInfo node, PodInfo owner)
    {
        var count = 0;
        for (var i = 0; i < node.Pods.Count; i++)
            if (Counts(node.Pods[i], owner))
                count++;
        return count;
    }

    /// <summary>Which nodes the pod asks for; usually empty.</summary>
    private static string NodesOf(V1PodSpec spec) =>
        string.Join(',', (spec.NodeSelector ?? new Dictionary<string, string>()).Select(l => $"{l.Key}={l.Value}"))
        + (
            spec.Affinity?.NodeAffinity?.RequiredDuringSchedulingIgnoredDuringExecution is { } required
                ? JsonCodec.Api.Serialize(required)
                : ""
        );

    private static V1LabelSelector? WithLabelKeys(V1TopologySpreadConstraint constraint, PodInfo owner)
    {
        if (constraint.LabelSelector is null || constraint.MatchLabelKeys is null or { Count: 0 })
            return constraint.LabelSelector;
        var own = constraint
            .MatchLabelKeys.Where(owner.Labels.ContainsKey)
            .Select(key => new V1LabelSelectorRequirement
            {
                Key = key,
                OperatorProperty = "In",
                Values = [owner.Labels[key]],
            });
        return constraint.LabelSelector with { MatchExpressions = [.. constraint.LabelSelector.MatchExpressions ?? [], .. own] };
    }

    private sealed record Kind(string Namespace, string? Selector, string RequiredLabels, UInt128 Nodes, UInt128 Tolerations);
}
