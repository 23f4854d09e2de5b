using Ballast.ApiMachinery.Selectors;
using Ballast.Scheduler.Cache;
using Ballast.Scheduler.Configuration;
using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Queue;
using k8s.Models;

namespace Ballast.Scheduler.Plugins.NodeAffinity;

/// <summary>The pod's <c>nodeSelector</c> and node affinity, and what the profile adds to every pod's.</summary>
internal sealed class NodeAffinityPlugin(NodeAffinityArgs args)
    : IPreFilterPlugin,
        IFilterPlugin,
        IPreScorePlugin,
        INormalizeScorePlugin,
        IEnqueueExtensions
{
    private static readonly Status Rejected = Status.Unresolvable("NodeAffinity", "node(s) didn't match Pod's node affinity/selector");
    private static readonly Status RejectedByProfile = Status.Unresolvable(
        "NodeAffinity",
        "node(s) didn't match scheduler-enforced node affinity"
    );
    private static readonly Status Conflict = Status.Unresolvable("NodeAffinity", "pod affinity terms conflict");

    private readonly IList<V1NodeSelectorTerm>? _added = args.AddedAffinity
        ?.RequiredDuringSchedulingIgnoredDuringExecution
        ?.NodeSelectorTerms;
    private readonly IList<V1PreferredSchedulingTerm> _addedWishes = args.AddedAffinity?.PreferredDuringSchedulingIgnoredDuringExecution
        ?? [];

    public string Name => "NodeAffinity";

    public IReadOnlyList<QueueingHint> Events =>
        [
            new(ClusterEvents.NodeAdded | ClusterEvents.NodeLabels, (pod, e) =>
                e.Node is null || (Find(pod, e.Node) is null && (e.OldNode is null || Find(pod, e.OldNode) is not null))
            ),
        ];

    public Status? PreFilter(CycleState state, PodInfo pod, Snapshot snapshot)
    {
        var required = pod.Pod.Spec.Affinity?.NodeAffinity?.RequiredDuringSchedulingIgnoredDuringExecution;
        if (_added is null && pod.Pod.Spec.NodeSelector is null or { Count: 0 } && required is null)
            return Status.Skip;
        if (NamedNodes(required?.NodeSelectorTerms ?? []) is not { } names)
            return null;
        if (names.Count == 0)
            return Conflict;
        // The pods of a DaemonSet: no other node needs to be looked at.
        state.RestrictTo(Name, names);
        return null;
    }

    public Status? Filter(CycleState state, PodInfo pod, NodeInfo node) => Find(pod, node);

    public Status? PreScore(CycleState state, PodInfo pod, Snapshot snapshot, IReadOnlyList<NodeInfo> nodes) =>
        Wishes(pod).Count + _addedWishes.Count == 0 ? Status.Skip : null;

    public long Score(CycleState state, PodInfo pod, NodeInfo node) => Score(Wishes(pod), node) + Score(_addedWishes, node);

    public void NormalizeScore(CycleState state, PodInfo pod, IReadOnlyList<NodeInfo> nodes, Span<long> scores) =>
        Scores.Normalize(scores, reverse: false);

    private Status? Find(PodInfo pod, NodeInfo node)
    {
        if (_added is not null && !_added.Any(t => NodeSelector.Matches(t, node.Name, node.Labels)))
            return RejectedByProfile;
        return NodeSelector.Matches(pod.Pod.Spec, node.Name, node.Labels) ? null : Rejected;
    }

    /// <summary>The nodes that the terms name; null if one of them names none, so that any node may do.</summary>
    private static HashSet<string>? NamedNodes(IList<V1NodeSelectorTerm> terms)
    {
        HashSet<string>? all = null;
        foreach (var term in terms)
        {
            HashSet<string>? names = null;
            foreach (var field in term.MatchFields ?? [])
            {
                if (field is not { Key: "metadata.name", OperatorProperty: "In" })
                    continue;
                if (names is null)
                    names = [.. field.Values ?? []];
                else
                    names.IntersectWith(field.Values ?? []);
            }
            if (names is null)
                return null;
            (all ??= []).UnionWith(names);
        }
        return all;
    }

    private static IList<V1PreferredSchedulingTerm> Wishes(PodInfo pod) =>
        pod.Pod.Spec.Affinity?.NodeAffinity?.PreferredDuringSchedulingIgnoredDuringExecution ?? [];

    private static long Score(IList<V1PreferredSchedulingTerm> terms, NodeInfo node)
    {
        long sum = 0;
        for (var i = 0; i < terms.Count; i++)
            if (terms[i].Weight != 0 && NodeSelector.Matches(terms[i].Preference, node.Name, node.Labels))
                sum += terms[i].Weight;
        return sum;
    }
}
