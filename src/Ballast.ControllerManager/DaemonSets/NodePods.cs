using Ballast.ControllerManager.Pods;
using k8s.Models;

namespace Ballast.ControllerManager.DaemonSets;

/// <summary>What a sync does to a DaemonSet's pods.</summary>
/// <param name="Create">The nodes that get one.</param>
/// <param name="Delete">Pods.</param>
internal sealed record Step(IReadOnlyList<string> Create, IReadOnlyList<V1Pod> Delete)
{
    public bool IsNothing => Create.Count + Delete.Count == 0;
}

/// <summary>A DaemonSet's pods as of one sync, node by node, and which step is next. No I/O.</summary>
internal sealed class NodePods
{
    private readonly V1DaemonSet _set;
    private readonly DateTime _now;
    private readonly Func<V1Pod, bool> _isUpdated;
    private readonly List<OneNode> _nodes;
    private readonly List<V1Pod> _lost;
    private readonly int _desired;
    private readonly int _maxSurge;
    private readonly int _maxUnavailable;

    /// <param name="set">The set.</param>
    /// <param name="nodes">All nodes.</param>
    /// <param name="pods">The set's pods.</param>
    /// <param name="isUpdated">True for a pod of the set's template.</param>
    public NodePods(V1DaemonSet set, IEnumerable<V1Node> nodes, IEnumerable<V1Pod> pods, Func<V1Pod, bool> isUpdated, DateTime now)
    {
        _set = set;
        _isUpdated = isUpdated;
        _now = now;
        var byNode = pods.Where(p => !p.IsTerminal || !p.IsTerminating) // those have terminated; cleanup happens elsewhere
            .OrderByDescending(p => !string.IsNullOrEmpty(p.Spec.NodeName))
            .ThenBy(p => p.Metadata.CreationTimestamp)
            .ThenBy(p => p.Metadata.Name, StringComparer.Ordinal)
            .ToLookup(p => Placement.NodeOf(p) ?? "");
        _nodes =
        [
            .. nodes
                .OrderBy(n => n.Metadata.Name, StringComparer.Ordinal)
                .Select(n => new OneNode(n.Metadata.Name, Placement.On(set, n), [.. byNode[n.Metadata.Name]])),
        ];
        var known = _nodes.Select(n => n.Name).ToHashSet();
        _lost =
        [
            .. byNode
                .Where(g => g.Key.Length > 0 && !known.Contains(g.Key))
                .SelectMany(g => g)
                .Where(p => string.IsNullOrEmpty(p.Spec.NodeName) && !p.IsTerminating),
        ];
        _desired = _nodes.Count(n => n.Fit.ShouldRun);
        var rolling = set.Spec.UpdateStrategy?.Type is "OnDelete" ? null : set.Spec.UpdateStrategy?.RollingUpdate;
        _maxSurge = PodShare.Of(rolling?.MaxSurge, _desired, roundUp: true);
        _maxUnavailable = PodShare.Of(rolling?.MaxUnavailable, _desired, roundUp: true);
        if (_maxSurge == 0 && _maxUnavailable == 0)
            _maxUnavailable = 1; // or the rollout would stall
    }

    /// <summary>A pod on every node that should have one, and on no other.</summary>
    /// <param name="mayDelete">
    /// False for a failed pod that must wait: a node that rejects every pod would otherwise cause a hot loop.
    /// </param>
    public Step Place(Func<V1Pod, bool> mayDelete)
    {
        var create = new List<string>();
        var delete = new List<V1Pod>(_lost);
        foreach (var node in _nodes)
        {
            if (!node.Fit.MayStay)
            {
                delete.AddRange(node.Staying);
                continue;
            }
            var ended = node.Staying.ToLookup(p => p.IsTerminal && mayDelete(p));
            var running = node.Staying.FindAll(p => !p.IsTerminal);
            delete.AddRange(ended[true]);
            // With a surge the next pod need not wait for the last one to be gone.
            if (node.Fit.ShouldRun && (_maxSurge > 0 ? !ended[false].Any() : node.Pods.Count == 0))
                create.Add(node.Name);
            delete.AddRange(_maxSurge > 0 ? OutOfPlace(running) : running.Skip(1));
        }
        return new(create, delete);
    }

    /// <summary>Replaces pods of former templates, as far as the limits allow.</summary>
    public Step Roll() =>
        _set.Spec.UpdateStrategy?.Type is "OnDelete" ? new([], [])
        : _maxSurge > 0 ? RollWithSurge()
        : RollInPlace();

    public V1DaemonSetStatus Status()
    {
        var desired = _nodes.FindAll(n => n.Fit.ShouldRun);
        var pods = desired.Select(n => n.Pods.FirstOrDefault()).OfType<V1Pod>().ToList();
        var available = pods.Count(IsAvailable);
        return (_set.Status ?? new()) with
        {
            DesiredNumberScheduled = desired.Count,
            CurrentNumberScheduled = pods.Count,
            NumberMisscheduled = _nodes.Count(n => !n.Fit.ShouldRun && n.Pods.Count > 0),
            NumberReady = pods.Count(p => p.IsReady),
            NumberAvailable = available,
            NumberUnavailable = desired.Count - available,
            UpdatedNumberScheduled = pods.Count(_isUpdated),
        };
    }

    /// <summary>During a surge an old pod and a new one, until the new one is available or the old one is not ready any more.</summary>
    private IEnumerable<V1Pod> OutOfPlace(List<V1Pod> running)
    {
        var updated = running.Find(p => _isUpdated(p));
        var old = running.Find(p => !_isUpdated(p));
        var isReplaced = updated is not null && old is not null && (!old.IsReady || IsAvailable(updated));
        return running.Where(p => p != updated && (p != old || isReplaced));
    }

    private Step RollInPlace()
    {
        var broken = new List<V1Pod>();
        var candidates = new List<V1Pod>();
        var unavailable = 0;
        foreach (var node in _nodes.Where(n => n.Fit.ShouldRun || n.Pods.Count > 0))
        {
            var only = node.Staying is [var one] ? one : null;
            if (only is null || !IsAvailable(only))
                unavailable++;
            if (only is null || _isUpdated(only))
                continue;
            (IsAvailable(only) ? candidates : broken).Add(only);
        }
        // Broken pods serve no traffic, so they are deleted regardless of the limit.
        return new([], [.. broken, .. candidates.Take(Math.Max(0, _maxUnavailable - unavailable))]);
    }

    private Step RollWithSurge()
    {
        var create = new List<string>();
        var candidates = new List<string>();
        var delete = new List<V1Pod>();
        var strays = new List<V1Pod>();
        var surging = 0;
        var available = 0;
        foreach (var node in _nodes.Where(n => n.Pods.Count > 0))
        {
            var updated = node.Staying.Find(p => _isUpdated(p));
            var old = node.Staying.Find(p => !_isUpdated(p));
            if ((old ?? updated) is { } serving && IsAvailable(serving))
                available++;
            if (old is null)
                continue;
            if (updated is not null)
                surging++; // the placement takes the old one away when the new one is available
            else if (node.Fit.ShouldRun)
                (IsAvailable(old) ? candidates : create).Add(node.Name);
            else
                (IsAvailable(old) ? strays : delete).Add(old);
        }
        // Pods on nodes that should have none any more serve until enough others do.
        delete.AddRange(strays.Take(Math.Max(0, available - _desired)));
        create.AddRange(candidates.Take(Math.Max(0, _maxSurge - surging)));
        return new(create, delete);
    }

    private bool IsAvailable(V1Pod pod) => pod.IsAvailable(_set.Spec.MinReadySeconds ?? 0, _now);

    /// <param name="Fit">Its eligibility for the set.</param>
    /// <param name="Pods">Bound ones first, then the oldest.</param>
    private sealed record OneNode(string Name, Fit Fit, List<V1Pod> Pods)
    {
        public List<V1Pod> Staying { get; } = Pods.FindAll(p => !p.IsTerminating);
    }
}
