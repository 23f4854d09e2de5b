using Ballast.Scheduler.Cache;
using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Queue;

namespace Ballast.Scheduler.Plugins.PodTopologySpread;

/// <summary>
/// Spreads pods over zones, hosts or any other topology: strictly if the pod says <c>DoNotSchedule</c>, as a preference otherwise.
/// </summary>
internal sealed class PodTopologySpreadPlugin(DefaultSpread defaults)
    : IPreFilterPlugin,
        IPreFilterExtensions,
        IFilterPlugin,
        IPreScorePlugin,
        INormalizeScorePlugin,
        IEnqueueExtensions
{
    private static readonly Status NotMatched = Status.Unschedulable(
        "PodTopologySpread",
        "node(s) didn't match pod topology spread constraints"
    );
    private static readonly Status LabelMissing = Status.Unresolvable(
        "PodTopologySpread",
        "node(s) didn't match pod topology spread constraints (missing required label)"
    );

    public string Name => "PodTopologySpread";

    public IReadOnlyList<QueueingHint> Events =>
        [
            new(ClusterEvents.NodeAdded | ClusterEvents.NodeDeleted | ClusterEvents.NodeLabels | ClusterEvents.NodeTaints, HelpsByNode),
            new(ClusterEvents.AssignedPodAdded | ClusterEvents.AssignedPodUpdated | ClusterEvents.AssignedPodDeleted, HelpsByPod),
            new(ClusterEvents.PodUpdated, HelpsByItself),
        ];

    public Status? PreFilter(CycleState state, PodInfo pod, Snapshot snapshot)
    {
        var constraints = Strict(pod);
        if (constraints.Length == 0)
            return Status.Skip;
        var keys = Keys(constraints);
        var counts = SpreadConstraint.Count(constraints, snapshot, pod, keys);
        state.Write(new Spread(pod, keys, constraints, [.. counts.Select(c => new AdjustedCounts(c))]));
        return null;
    }

    public Status? Filter(CycleState state, PodInfo pod, NodeInfo node)
    {
        var spread = state.Read<Spread>();
        for (var i = 0; i < spread.Constraints.Length; i++)
        {
            var counts = spread.Counts[i];
            if (counts.Counts.DomainOf(node) is not (var domain and >= 0))
                return LabelMissing;
            if (counts.InDomain(domain) + spread.Own[i] - spread.Least(i) > spread.Constraints[i].MaxSkew)
                return NotMatched;
        }
        return null;
    }

    public void AddPod(CycleState state, PodInfo pod, PodInfo added, NodeInfo node) => state.Read<Spread>().Move(added, node, 1);

    public void RemovePod(CycleState state, PodInfo pod, PodInfo removed, NodeInfo node) => state.Read<Spread>().Move(removed, node, -1);

    public Status? PreScore(CycleState state, PodInfo pod, Snapshot snapshot, IReadOnlyList<NodeInfo> nodes)
    {
        var own = pod.Pod.Spec.TopologySpreadConstraints is { Count: > 0 };
        var constraints = own ? SpreadConstraint.Of(pod, "ScheduleAnyway") : defaults.For(pod, "ScheduleAnyway");
        if (constraints.Length == 0)
            return Status.Skip;
        var required = own || !defaults.IsBuiltIn ? Keys(constraints) : [];
        var counts = SpreadConstraint.Count(constraints, snapshot, pod, required);
        var inside = required.Length == 0 ? nodes.Count : nodes.Count(n => SpreadConstraint.HasAll(n, required));
        var weights = new double[constraints.Length];
        for (var i = 0; i < constraints.Length; i++)
        {
            // Few domains must not weigh less than many.
            var size = constraints[i].TopologyKey == SpreadConstraint.Hostname ? inside : DomainsOf(nodes, counts[i], required);
            weights[i] = Math.Log(size + 2);
        }
        state.Write(new Preference(constraints, counts, weights, required));
        return null;
    }

    public long Score(CycleState state, PodInfo pod, NodeInfo node)
    {
        var preference = state.Read<Preference>();
        if (preference.IsOutside(node))
            return 0;
        double score = 0;
        for (var i = 0; i < preference.Constraints.Length; i++)
        {
            var constraint = preference.Constraints[i];
            var counts = preference.Counts[i];
            if (counts.DomainOf(node) is not (var domain and >= 0))
                continue;
            // A host's count is the node's own.
            var count = constraint.TopologyKey == SpreadConstraint.Hostname ? counts.On(node) : counts.InDomain(domain);
            score += count * preference.Weights[i] + (constraint.MaxSkew - 1);
        }
        return (long)Math.Round(score, MidpointRounding.AwayFromZero);
    }

    public void NormalizeScore(CycleState state, PodInfo pod, IReadOnlyList<NodeInfo> nodes, Span<long> scores)
    {
        var preference = state.Read<Preference>();
        var least = long.MaxValue;
        var most = 0L;
        for (var i = 0; i < scores.Length; i++)
            if (!preference.IsOutside(nodes[i]))
            {
                least = Math.Min(least, scores[i]);
                most = Math.Max(most, scores[i]);
            }
        for (var i = 0; i < scores.Length; i++)
            scores[i] =
                preference.IsOutside(nodes[i]) ? 0
                : most == 0 ? Scores.Max
                : Scores.Max * (most + least - scores[i]) / most;
    }

    private SpreadConstraint[] Strict(PodInfo pod) =>
        pod.Pod.Spec.TopologySpreadConstraints is { Count: > 0 }
            ? SpreadConstraint.Of(pod, "DoNotSchedule")
            : defaults.For(pod, "DoNotSchedule");

    private static string[] Keys(SpreadConstraint[] constraints) => [.. constraints.Select(c => c.TopologyKey).Distinct()];

    /// <summary>How many domains the nodes are in; those outside the topology make up one together.</summary>
    private static int DomainsOf(IReadOnlyList<NodeInfo> nodes, DomainCounts counts, string[] required)
    {
        var seen = new bool[counts.Domains + 1];
        var domains = 0;
        for (var i = 0; i < nodes.Count; i++)
        {
            ref var known = ref seen[counts.DomainOf(nodes[i]) + 1];
            if (known || (required.Length > 0 && !SpreadConstraint.HasAll(nodes[i], required)))
                continue;
            known = true;
            domains++;
        }
        return domains;
    }

    private bool HelpsByNode(PodInfo pod, ClusterEvent e)
    {
        if (e.Node is null && e.OldNode is null)
            return true;
        var constraints = Strict(pod);
        var keys = Keys(constraints);
        var before = e.OldNode is { } old && SpreadConstraint.HasAll(old, keys);
        var after = e.Node is { } now && SpreadConstraint.HasAll(now, keys);
        if (e.OldNode is null || e.Node is null || before != after)
            return before || after;
        return after && (keys.Any(k => e.OldNode.Labels[k] != e.Node.Labels[k]) || (e.Kinds & ClusterEvents.NodeTaints) != 0);
    }

    private bool HelpsByPod(PodInfo pod, ClusterEvent e)
    {
        if ((e.Pod ?? e.OldPod) is not { } other)
            return true;
        if (other.Namespace != pod.Namespace)
            return false;
        var constraints = Strict(pod);
        return e is { Pod: { } after, OldPod: { } before }
            ? constraints.Any(c => c.Matches(before) != c.Matches(after))
            : constraints.Any(c => c.Matches(other));
    }

    // Its labels decide whether it counts itself; a toleration, which nodes count.
    private bool HelpsByItself(PodInfo pod, ClusterEvent e)
    {
        if (e is not { Pod: { } after, OldPod: { } before })
            return true;
        var constraints = Strict(after);
        return constraints.Any(c => c.Matches(before) != c.Matches(after))
            || (
                constraints.Any(c => c.HonorsTaints)
                && (before.Pod.Spec.Tolerations?.Count ?? 0) != (after.Pod.Spec.Tolerations?.Count ?? 0)
            );
    }

    /// <summary>Matching pods by domain, for each strict constraint.</summary>
    private sealed class Spread(PodInfo pod, string[] keys, SpreadConstraint[] constraints, AdjustedCounts[] counts) : ICycleData
    {
        private readonly int[] _least = [.. constraints.Select(_ => -1)];

        public SpreadConstraint[] Constraints => constraints;

        public AdjustedCounts[] Counts => counts;

        /// <summary>1 if the pod itself will count.</summary>
        public int[] Own { get; } = [.. constraints.Select(c => c.Matches(pod) ? 1 : 0)];

        /// <summary>The emptiest domain's count; 0 while there are fewer domains than asked for.</summary>
        public int Least(int i) => _least[i] >= 0 ? _least[i] : _least[i] = FindLeast(counts[i], constraints[i].MinDomains);

        public void Move(PodInfo moved, NodeInfo node, int pods)
        {
            if (!SpreadConstraint.HasAll(node, keys))
                return;
            for (var i = 0; i < constraints.Length; i++)
            {
                if (!constraints[i].Counts(moved, pod) || !constraints[i].Includes(pod, node))
                    continue;
                counts[i].Add(node, pods);
                _least[i] = -1;
            }
        }

        public ICycleData Copy() => new Spread(pod, keys, constraints, [.. counts.Select(c => c.Copy())]);

        private static int FindLeast(AdjustedCounts counts, int minDomains)
        {
            var least = int.MaxValue;
            var domains = 0;
            for (var i = 0; i < counts.Counts.Domains; i++)
            {
                if (!counts.Counts.HasNodes(i))
                    continue;
                domains++;
                least = Math.Min(least, counts.InDomain(i));
            }
            return domains < minDomains || domains == 0 ? 0 : least;
        }
    }

    private sealed record Preference(SpreadConstraint[] Constraints, DomainCounts[] Counts, double[] Weights, string[] Required)
        : ICycleData
    {
        public bool IsOutside(NodeInfo node) => Required.Length > 0 && !SpreadConstraint.HasAll(node, Required);

        public ICycleData Copy() => this;
    }
}
