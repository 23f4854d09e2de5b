using Ballast.ApiMachinery.Quantities;
using Ballast.ApiMachinery.ResourceQuotas;
using Ballast.ApiMachinery.Selectors;
using Ballast.Client.Informers;
using Ballast.Client.Nodes;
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

    /// <summary>The same for a node that itself reports that it is not ready.</summary>
    private static readonly V1Taint NotReady = new() { Key = Taints.NotReady, Effect = Taints.NoSchedule };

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
        var features = DeclaredFeatures.NeededBy(pod.Spec) ?? [];
        var candidates =
            from node in _nodes.List()
            where node.IsReady && node.Spec?.Unschedulable != true && Selects(pod, node) && Tolerates(pod, node)
            where features.All(feature => node.Status.DeclaredFeatures?.Contains(feature) == true)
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

    /// <summary>
    /// Where one more pod stays within the skew. Unless the rule honours taints, a lost domain counts. The pods of a node that is not ready
    /// may stay or go, so they count in the domain that is asked about, and not in the others.
    /// </summary>
    private HashSet<string?> OpenDomains(V1Pod pod, V1TopologySpreadConstraint rule)
    {
        var peers = Matching(pod, rule.LabelSelector)
            .Where(other => !other.IsTerminating && !GoesWith(pod, other))
            .Where(other => (rule.MatchLabelKeys ?? []).All(key => pod.GetLabel(key) is not { } own || other.GetLabel(key) == own))
            .ToLookup(other => other.Spec.NodeName);
        var domains = (
            from node in _nodes.List()
            where HardSpread(pod).All(any => node.GetLabel(any.TopologyKey) is not null)
            where (rule.NodeAffinityPolicy == "Ignore" || Selects(pod, node)) && (rule.NodeTaintsPolicy != "Honor" || Tolerates(pod, node))
            group node by node.GetLabel(rule.TopologyKey)
        ).ToDictionary(domain => domain.Key, domain => (Most: Count(domain), Fewest: Count(domain.Where(node => node.IsReady))));
        var emptiest = domains.OrderBy(domain => domain.Value.Fewest).Take(2).ToList();
        return [.. domains.Keys.Where(domain => domains[domain].Most + 1 - Least(domain) <= rule.MaxSkew)];

        int Count(IEnumerable<V1Node> nodes) => nodes.Sum(node => peers[node.Name()].Count());

        int Least(string asked) =>
            domains.Count < (rule.MinDomains ?? 1)
                ? 0
                : emptiest.Min(domain => domain.Key == asked ? domain.Value.Most : domain.Value.Fewest);
    }

    /// <summary>Without preemption, which would cost another pod its place.</summary>
    private bool HasRoom(V1Pod pod, V1Node node)
    {
        var present = _podsByNode[node.Name()].Select(HeldBy).ToList();
        var usage = HeldBy(pod);
        return usage
            .Where(need => !need.Value.IsZero && (need.Key == "pods" || usage.ContainsKey($"requests.{need.Key}")))
            .All(need =>
                node.Status.Allocatable?.TryGetValue(need.Key, out var all) == true
                && present.Aggregate(need.Value, (sum, other) => sum + other.GetValueOrDefault(need.Key)) <= Quantity.Parse(all.ToString())
            );
    }

    /// <summary>
    /// Unlike for a quota, a pod that terminates holds its requests however overdue it is, and one that is being resized holds the larger
    /// of the old and the new.
    /// </summary>
    private static Dictionary<string, Quantity> HeldBy(V1Pod pod)
    {
        var spec = pod.Spec with
        {
            Containers = Resized(pod.Spec.Containers, pod.Status?.ContainerStatuses),
            InitContainers = Resized(pod.Spec.InitContainers ?? [], pod.Status?.InitContainerStatuses),
            Resources = pod.Spec.Resources is { } own ? Largest(own, pod.Status?.Resources, pod.Status?.AllocatedResources) : null,
        };
        return PodUsage.Of(pod with { Spec = spec }, now: DateTime.MinValue);
    }

    private static List<V1Container> Resized(IList<V1Container> containers, IList<V1ContainerStatus>? statuses) =>
        [
            .. from container in containers
            let status = statuses?.FirstOrDefault(status => status.Name == container.Name)
            select container with
            {
                Resources = Largest(container.Resources, status?.Resources, status?.AllocatedResources),
            },
        ];

    private static V1ResourceRequirements? Largest(
        V1ResourceRequirements? wanted,
        V1ResourceRequirements? actual,
        IDictionary<string, ResourceQuantity>? allocated
    )
    {
        if (actual is null)
            return wanted;
        var amounts = new[] { wanted?.Requests, actual.Requests, allocated }.SelectMany(list => list?.AsEnumerable() ?? []);
        return new()
        {
            Requests = amounts
                .GroupBy(a => a.Key, a => a.Value)
                .ToDictionary(same => same.Key, same => same.MaxBy(a => Quantity.Parse(a.ToString()))!),
        };
    }

    /// <summary>The pod itself, or a replica on a dead node, which is judged in the same way.</summary>
    private bool GoesWith(V1Pod pod, V1Pod other) =>
        other.GetController()?.Uid == pod.GetController()?.Uid && _nodes.Get("", other.Spec.NodeName ?? "")?.IsDead == true;

    private IEnumerable<V1Pod> Matching(V1Pod pod, V1LabelSelector? labels)
    {
        var selector = LabelSelector.From(labels);
        return _pods.InNamespace(pod.Namespace()).Where(other => !other.IsTerminal && selector.Matches(other.Metadata.Labels));
    }

    private static bool Selects(V1Pod pod, V1Node node) => NodeSelector.Matches(pod.Spec, node.Name(), node.Metadata.Labels ?? NoLabels);

    private static bool Tolerates(V1Pod pod, V1Node node) =>
        (node.Spec?.Taints ?? [])
            .Concat(node.IsReady ? [] : [node.Condition("Ready")?.Status == "False" ? NotReady : Lost])
            .Where(taint => taint.Effect is Taints.NoSchedule or Taints.NoExecute)
            .All(taint => Tolerations.Tolerate(pod.Spec.Tolerations, taint));

    private static IEnumerable<V1TopologySpreadConstraint> HardSpread(V1Pod pod) =>
        (pod.Spec.TopologySpreadConstraints ?? []).Where(rule => rule.WhenUnsatisfiable != "ScheduleAnyway");

    private static IList<V1PodAffinityTerm> AntiAffinity(V1Pod pod) =>
        pod.Spec?.Affinity?.PodAntiAffinity?.RequiredDuringSchedulingIgnoredDuringExecution ?? [];

    private static bool SpansNamespaces(V1PodAffinityTerm term) => term is { NamespaceSelector: not null } or { Namespaces: [_, ..] };
}
