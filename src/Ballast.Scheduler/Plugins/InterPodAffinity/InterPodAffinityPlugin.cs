using Ballast.Scheduler.Cache;
using Ballast.Scheduler.Configuration;
using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Queue;

namespace Ballast.Scheduler.Plugins.InterPodAffinity;

/// <summary>Inter-pod affinity and anti-affinity, of both the incoming pod and the pods already placed.</summary>
internal sealed class InterPodAffinityPlugin(InterPodAffinityArgs args)
    : IPreFilterPlugin,
        IPreFilterExtensions,
        IFilterPlugin,
        IPreScorePlugin,
        INormalizeScorePlugin,
        IEnqueueExtensions
{
    private static readonly Status AffinityNotMatched = Status.Unresolvable("InterPodAffinity", "node(s) didn't match pod affinity rules");
    private static readonly Status AntiAffinityNotMatched = Status.Unschedulable(
        "InterPodAffinity",
        "node(s) didn't match pod anti-affinity rules"
    );
    private static readonly Status ExistingAntiAffinityNotMatched = Status.Unschedulable(
        "InterPodAffinity",
        "node(s) didn't satisfy existing pods anti-affinity rules"
    );

    public string Name => "InterPodAffinity";

    public IReadOnlyList<QueueingHint> Events { get; } =
    [
        new(ClusterEvents.AssignedPodAdded, (pod, e) => e.Pod is null || MayAll(pod.RequiredAffinity, e.Pod)),
        new(ClusterEvents.AssignedPodUpdated, HelpsByUpdate),
        new(ClusterEvents.AssignedPodDeleted, HelpsByLeaving),
        new(ClusterEvents.PodUpdated, HelpsByOwnLabels),
        new(ClusterEvents.NodeAdded | ClusterEvents.NodeLabels, HelpsByLabels),
    ];

    public Status? PreFilter(CycleState state, PodInfo pod, Snapshot snapshot)
    {
        var rules = new Rules(pod, snapshot);
        if (rules.IsEmpty)
            return Status.Skip;
        state.Write(rules);
        return null;
    }

    public Status? Filter(CycleState state, PodInfo pod, NodeInfo node)
    {
        var rules = state.Read<Rules>();
        if (!rules.SatisfiesAffinity(node))
            return AffinityNotMatched;
        return rules.ViolatesAntiAffinity(node) ? AntiAffinityNotMatched
            : rules.ViolatesExisting(node) ? ExistingAntiAffinityNotMatched
            : null;
    }

    public void AddPod(CycleState state, PodInfo pod, PodInfo added, NodeInfo node) => state.Read<Rules>().Move(added, node, 1);

    public void RemovePod(CycleState state, PodInfo pod, PodInfo removed, NodeInfo node) => state.Read<Rules>().Move(removed, node, -1);

    public Status? PreScore(CycleState state, PodInfo pod, Snapshot snapshot, IReadOnlyList<NodeInfo> nodes)
    {
        var wishes = new List<(DomainCounts Counts, long Weight)>();
        Add(PodCounts.Alike(snapshot, pod.PreferredAffinity), 1);
        Add(PodCounts.Alike(snapshot, pod.PreferredAntiAffinity), -1);
        if (wishes.Count > 0 || !args.IgnorePreferredTermsOfExistingPods)
        {
            if (args.HardPodAffinityWeight > 0)
                foreach (var (_, counts) in PodCounts.Having(snapshot, snapshot.RequiredAffinity, pod))
                    wishes.Add((counts, args.HardPodAffinityWeight));
            Add(PodCounts.Having(snapshot, snapshot.PreferredAffinity, pod), 1);
            Add(PodCounts.Having(snapshot, snapshot.PreferredAntiAffinity, pod), -1);
        }
        if (wishes.TrueForAll(w => w.Counts.Total == 0))
            return Status.Skip;
        state.Write(new Wishes([.. wishes]));
        return null;

        void Add(IEnumerable<(AffinityTerm Term, DomainCounts Counts)> terms, int sign)
        {
            foreach (var (term, counts) in terms)
                wishes.Add((counts, sign * term.Weight));
        }
    }

    public long Score(CycleState state, PodInfo pod, NodeInfo node)
    {
        long sum = 0;
        foreach (var (counts, weight) in state.Read<Wishes>().Terms)
            sum += counts.Near(node) * weight;
        return sum;
    }

    public void NormalizeScore(CycleState state, PodInfo pod, IReadOnlyList<NodeInfo> nodes, Span<long> scores)
    {
        var least = long.MaxValue;
        var most = long.MinValue;
        foreach (var score in scores)
        {
            least = Math.Min(least, score);
            most = Math.Max(most, score);
        }
        foreach (ref var score in scores)
            score = most > least ? (long)(Scores.Max * ((double)(score - least) / (most - least))) : 0;
    }

    // The labels of namespaces are not at hand here: a term that selects by them may match.
    private static bool May(AffinityTerm term, PodInfo pod) => term.SelectsNamespaces || term.Matches(pod, null);

    private static bool MayAll(IReadOnlyList<AffinityTerm> terms, PodInfo pod) => terms.Count > 0 && terms.All(t => May(t, pod));

    private static bool HelpsByUpdate(PodInfo pod, ClusterEvent e) =>
        e.OldPod is not { } before
        || e.Pod is not { } after
        || MayAll(pod.RequiredAffinity, after)
        || pod.RequiredAntiAffinity.Any(t => May(t, before) && !t.Matches(after, null));

    // They decide which placed pods avoid it, and whether it may be the first of its group.
    private static bool HelpsByOwnLabels(PodInfo pod, ClusterEvent e) =>
        e is not { OldPod.Labels: { } before, Pod.Labels: { } after } || before.Count != after.Count || !before.All(after.Contains);

    private static bool HelpsByLeaving(PodInfo pod, ClusterEvent e) =>
        e.OldPod is not { } gone || pod.RequiredAntiAffinity.Any(t => May(t, gone)) || gone.RequiredAntiAffinity.Any(t => May(t, pod));

    private static bool HelpsByLabels(PodInfo pod, ClusterEvent e)
    {
        if (e.Node is not { } after || pod.RequiredAffinity.Count + pod.RequiredAntiAffinity.Count == 0)
            return true;
        var before = e.OldNode?.Labels;
        bool Changed(AffinityTerm term) =>
            before is null
            || before.TryGetValue(term.TopologyKey, out var was) != after.Labels.TryGetValue(term.TopologyKey, out var now)
            || was != now;
        return pod.RequiredAffinity.Any(t => after.Labels.ContainsKey(t.TopologyKey) && Changed(t))
            || pod.RequiredAntiAffinity.Any(Changed);
    }

    private sealed record Wishes((DomainCounts Counts, long Weight)[] Terms) : ICycleData
    {
        public ICycleData Copy() => this;
    }
}
