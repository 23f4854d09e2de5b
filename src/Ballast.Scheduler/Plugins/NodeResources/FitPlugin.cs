using Ballast.Scheduler.Configuration;
using Ballast.Scheduler.Framework;
using Ballast.Scheduler.Plugins.DynamicResources;
using Ballast.Scheduler.Queue;

namespace Ballast.Scheduler.Plugins.NodeResources;

/// <summary>
/// A node must have what the pod asks for. The scoring strategy picks among those that fit; by default, the least allocated.
/// </summary>
internal sealed class FitPlugin(NodeResourcesFitArgs args, ExtendedResources? devices = null)
    : IFilterPlugin,
        IScorePlugin,
        INodeLocalPlugin,
        IEnqueueExtensions
{
    private static readonly string[] Common =
    [
        "Too many pods",
        "Insufficient cpu",
        "Insufficient memory",
        "Insufficient ephemeral-storage",
    ];

    // Thousands of nodes may refuse a pod for the same reasons: statuses are cached by reason bits and by whether they are unresolvable.
    private static readonly Status[] Refusals = [.. Enumerable.Range(0, 32).Select(i => Refusal(i & 15, i >= 16, []))];

    private readonly HashSet<string> _ignored = [.. args.IgnoredResources];
    private readonly HashSet<string> _ignoredGroups = [.. args.IgnoredResourceGroups];
    private readonly ResourceSpec[] _resources = [.. args.ScoringStrategy.Resources];
    private readonly ScoringFunction _scoring = ScoringFunction.Of(args.ScoringStrategy);

    public string Name => "NodeResourcesFit";

    public IReadOnlyList<QueueingHint> Events =>
        [
            new(ClusterEvents.NodeAdded | ClusterEvents.NodeAllocatable, HelpsByNode),
            new(ClusterEvents.AssignedPodDeleted),
            new(ClusterEvents.DeviceClass, (pod, _) => devices?.AreRequestedBy(pod) == true),
            new(ClusterEvents.AssignedPodUpdated | ClusterEvents.PodUpdated, HelpsByShrinking),
        ];

    public Status? Filter(CycleState state, PodInfo pod, NodeInfo node)
    {
        var wanted = pod.Requests;
        var used = node.Requested;
        var has = node.Allocatable;
        var refused = node.PodCount + 1 > node.AllowedPods ? 1 : 0;
        var hopeless = false;
        Compare(wanted.MilliCpu, used.MilliCpu, has.MilliCpu, 2);
        Compare(wanted.Memory, used.Memory, has.Memory, 4);
        Compare(wanted.EphemeralStorage, used.EphemeralStorage, has.EphemeralStorage, 8);
        List<string>? others = null;
        if (wanted.Scalars is not null)
            foreach (var (name, amount) in wanted.Scalars)
            {
                if (amount == 0 || amount <= has[name] - used[name] || IsIgnored(name) || devices?.ClassOf(name, has) is not null)
                    continue;
                (others ??= []).Add($"Insufficient {name}");
                hopeless |= amount > has[name];
            }
        return others is not null ? Refusal(refused, hopeless, others)
            : refused == 0 ? null
            : Refusals[refused + (hopeless ? 16 : 0)];

        void Compare(long amount, long taken, long all, int reason)
        {
            if (amount == 0 || amount <= all - taken)
                return;
            refused |= reason;
            // More than the node has at all: emptying it would not help.
            hopeless |= amount > all;
        }
    }

    public long Score(CycleState state, PodInfo pod, NodeInfo node)
    {
        long sum = 0,
            weights = 0;
        for (var i = 0; i < _resources.Length; i++)
        {
            var use = ResourceUse.Of(_resources[i].Name, pod.NonZeroRequests, node.NonZeroRequested, node, state);
            if (use.Capacity == 0)
                continue;
            var score = _scoring.Score(use.Requested, use.Capacity);
            if (score == 0 && _scoring.LeavesOutZero)
                continue;
            sum += score * _resources[i].Weight;
            weights += _resources[i].Weight;
        }
        return weights == 0 ? 0
            : _scoring.LeavesOutZero ? (long)Math.Round((double)sum / weights, MidpointRounding.AwayFromZero)
            : sum / weights;
    }

    private static Status Refusal(int common, bool hopeless, IEnumerable<string> others) =>
        new(
            hopeless ? StatusCode.UnschedulableAndUnresolvable : StatusCode.Unschedulable,
            "NodeResourcesFit",
            [.. Common.Where((_, i) => (common & (1 << i)) != 0), .. others]
        );

    private bool IsIgnored(string resource) =>
        Resources.IsExtended(resource)
        && (_ignored.Contains(resource) || _ignoredGroups.Contains(resource[..resource.IndexOf('/', StringComparison.Ordinal)]));

    /// <summary>An empty node like this one would do, and it has more than before of something that the pod wants.</summary>
    private bool HelpsByNode(PodInfo pod, ClusterEvent e)
    {
        if (e.Node is not { Node: { } now })
            return true;
        var empty = new NodeInfo(e.Node.Name);
        empty.SetNode(now);
        if (Filter(new CycleState(), pod, empty) is not null)
            return false;
        return e.OldNode is not { } before
            || e.Node.AllowedPods > before.AllowedPods
            || pod.Requests.Names.Any(name =>
                e.Node.Allocatable[name] > before.Allocatable[name] || devices?.ClassOf(name, e.Node.Allocatable) is not null
            );
    }

    private static bool HelpsByShrinking(PodInfo pod, ClusterEvent e)
    {
        if (e is not { OldPod: { } before, Pod: { } after })
            return true;
        var relevant = after.Uid == pod.Uid ? before.Requests.Names : pod.Requests.Names;
        return relevant.Any(name => after.Requests[name] < before.Requests[name]);
    }
}
