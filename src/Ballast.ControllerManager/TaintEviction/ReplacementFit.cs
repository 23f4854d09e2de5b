using Ballast.ApiMachinery.Quantities;
using Ballast.ApiMachinery.ResourceQuotas;
using Ballast.ApiMachinery.Selectors;
using Ballast.Client.Informers;
using Ballast.ControllerManager.Nodes;
using Ballast.ControllerManager.Pods;
using k8s.Models;

namespace Ballast.ControllerManager.TaintEviction;

/// <summary>Whether the scheduler will find a node for a pod's replacement. Where that is not known, the answer is no.</summary>
internal sealed class ReplacementFit(ControllerContext context)
{
    /// <summary>Adding up requests is the costly part, so it is done for the emptiest nodes only.</summary>
    private const int MostCandidates = 100;

    private static readonly IDictionary<string, string> NoLabels = new Dictionary<string, string>();

    /// <summary>A lost node has it, or is about to get it.</summary>
    private static readonly V1Taint Lost = new() { Key = Taints.Unreachable, Effect = Taints.NoSchedule };

    private readonly Store<V1Node> _nodes = context.Informers.For<V1Node>().Store;
    private readonly Store<V1Pod> _pods = context.Informers.For<V1Pod>().Store;
    private readonly IIndex<V1Pod> _podsByNode = context.Informers.For<V1Pod>().ByNode;

    /// <summary>By the namespace that their anti-affinity is about; empty if it names others than their own.</summary>
    private readonly IIndex<V1Pod> _repelling = context
        .Informers.For<V1Pod>()
        .Store.AddIndex("antiAffinity", pod => AntiAffinity(pod).Select(term => SpansNamespaces(term) ? "" : pod.Namespace()).Distinct());

    /// <summary>The constraint on its placement that is not evaluated here; null if there is none.</summary>
    public static string? Unevaluated(V1Pod pod, V1PodSpec? template) =>
        pod.Spec.SchedulerName is not (null or "" or "default-scheduler") ? "another scheduler"
        : template?.SchedulingGates is [_, ..] ? "a scheduling gate"
        : pod.Spec.Affinity?.PodAffinity?.RequiredDuringSchedulingIgnoredDuringExecution is [_, ..] ? "required pod affinity"
        : AntiAffinity(pod).Any(SpansNamespaces) ? "anti-affinity across namespaces"
        : pod.Spec.Containers.Concat(pod.Spec.InitContainers ?? []).SelectMany(c => c.Ports ?? []).Any(p => p.HostPort > 0) ? "a host port"
        : null;

    public bool HasNodeFor(V1Pod pod)
    {
        var taken = TakenDomains(pod);
        var spread = HardSpread(pod).Select(rule => (rule.TopologyKey, Open: OpenDomains(pod, rule))).ToList();
        var candidates =
            from node in _nodes.List()
            where node.IsReady && node.Spec?.Unschedulable != true && Selects(pod, node) && Tolerates(pod, node)
            where !(node.Metadata.Labels ?? NoLabels).Any(label => taken.Contains((label.Key, label.Value)))
            where spread.TrueForAll(rule => rule.Open.Contains(node.GetLabel(rule.TopologyKey)))
            orderby _podsByNode.Count(node.Name())
            select node;
        return candidates.Take(MostCandidates).Any(node => HasRoom(pod, node));
    }

    /// <summary>Where its anti-affinity, or that of others, keeps it out. As for the scheduler, a terminating pod still counts.</summary>
    private HashSet<(string Key, string? Value)> TakenDomains(V1Pod pod)
    {
        var avoided = from term in AntiAffinity(pod) from other in Matching(pod, term.LabelSelector) select (term.TopologyKey, other);
        var avoiding =
            from other in _repelling[pod.Namespace()].Concat(_repelling[""])
            from term in AntiAffinity(other)
            where !other.IsTerminal && LabelSelector.From(term.LabelSelector).Matches(pod.Metadata.Labels)
            select (term.TopologyKey, other);
        return
        [
            .. from pair in avoided.Concat(avoiding)
            select (pair.TopologyKey, _nodes.Get("", pair.other.Spec.NodeName ?? "")?.GetLabel(pair.TopologyKey)),
        ];
    }

    /// <summary>Where one more pod stays within the skew. Unless the rule honours taints, a lost domain counts, with no pods.</summary>
    private HashSet<string?> OpenDomains(V1Pod pod, V1TopologySpreadConstraint rule)
    {
        var peers = Matching(pod, rule.LabelSelector)
            .Where(other => !other.IsTerminating)
            .Where(other => (rule.MatchLabelKeys ?? []).All(key => pod.GetLabel(key) is not { } own || other.GetLabel(key) == own))
            .ToLookup(other => other.Spec.NodeName);
        var domains = (
            from node in _nodes.List()
            where HardSpread(pod).All(any => node.GetLabel(any.TopologyKey) is not null)
            where (rule.NodeAffinityPolicy == "Ignore" || Selects(pod, node)) && (rule.NodeTaintsPolicy != "Honor" || Tolerates(pod, node))
            group node.IsReady ? peers[node.Name()].Count() : 0 by node.GetLabel(rule.TopologyKey)
        ).ToDictionary(domain => domain.Key, domain => domain.Sum());
        var least = domains.Count < (rule.MinDomains ?? 1) ? 0 : domains.Values.Min();
        return [.. domains.Where(domain => domain.Value + 1 - least <= rule.MaxSkew).Select(domain => domain.Key)];
    }

    /// <summary>Without preemption, which would cost another pod its place.</summary>
    private bool HasRoom(V1Pod pod, V1Node node)
    {
        var present = _podsByNode[node.Name()].Select(other => PodUsage.Of(other, context.Now)).ToList();
        var usage = PodUsage.Of(pod, context.Now);
        return usage
            .Where(need => !need.Value.IsZero && (need.Key == "pods" || usage.ContainsKey($"requests.{need.Key}")))
            .All(need =>
                node.Status.Allocatable?.TryGetValue(need.Key, out var all) == true
                && present.Aggregate(need.Value, (sum, other) => sum + other.GetValueOrDefault(need.Key)) <= Quantity.Parse(all.ToString())
            );
    }

    private IEnumerable<V1Pod> Matching(V1Pod pod, V1LabelSelector? labels)
    {
        var selector = LabelSelector.From(labels);
        return _pods.InNamespace(pod.Namespace()).Where(other => !other.IsTerminal && selector.Matches(other.Metadata.Labels));
    }

    private static bool Selects(V1Pod pod, V1Node node) => NodeSelector.Matches(pod.Spec, node.Name(), node.Metadata.Labels ?? NoLabels);

    private static bool Tolerates(V1Pod pod, V1Node node) =>
        (node.Spec?.Taints ?? [])
            .Concat(node.IsReady ? [] : [Lost])
            .Where(taint => taint.Effect is Taints.NoSchedule or Taints.NoExecute)
            .All(taint => Tolerations.Tolerate(pod.Spec.Tolerations, taint));

    private static IEnumerable<V1TopologySpreadConstraint> HardSpread(V1Pod pod) =>
        (pod.Spec.TopologySpreadConstraints ?? []).Where(rule => rule.WhenUnsatisfiable != "ScheduleAnyway");

    private static IList<V1PodAffinityTerm> AntiAffinity(V1Pod pod) =>
        pod.Spec?.Affinity?.PodAntiAffinity?.RequiredDuringSchedulingIgnoredDuringExecution ?? [];

    private static bool SpansNamespaces(V1PodAffinityTerm term) => term is { NamespaceSelector: not null } or { Namespaces: [_, ..] };
}
