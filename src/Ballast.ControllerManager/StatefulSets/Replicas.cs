using Ballast.ControllerManager.Pods;
using k8s.Models;

namespace Ballast.ControllerManager.StatefulSets;

/// <summary>What a sync does to a StatefulSet's pods; nothing at all means that it waits.</summary>
/// <param name="Create">Ordinals.</param>
/// <param name="Delete">Pods.</param>
internal sealed record Step(IReadOnlyList<int> Create, IReadOnlyList<V1Pod> Delete)
{
    public static readonly Step Wait = new([], []);
}

/// <summary>
/// A StatefulSet's pods as of one sync, and which step is next: create missing replicas in order, each waiting for the previous one; then
/// delete surplus ones and replace outdated ones, both from the highest ordinal. No I/O. Takes no longer for a set that asks for billions.
/// </summary>
internal sealed class Replicas
{
    private readonly V1StatefulSet _set;
    private readonly SortedDictionary<int, V1Pod> _wanted = [];
    private readonly List<V1Pod> _condemned = []; // the highest first
    private readonly DateTime _now;
    private readonly Func<int, bool> _mayCreate;

    /// <param name="set">The set.</param>
    /// <param name="pods">Its pods, ended and terminating ones too: while one is there its name is taken.</param>
    /// <param name="mayCreate">False for an ordinal whose claims are about to go with a pod that had it before.</param>
    public Replicas(V1StatefulSet set, IEnumerable<V1Pod> pods, DateTime now, Func<int, bool> mayCreate)
    {
        _set = set;
        _now = now;
        _mayCreate = mayCreate;
        foreach (var pod in pods.OrderByDescending(p => set.OrdinalOf(p)))
        {
            if (set.OrdinalOf(pod) is not { } ordinal)
                continue;
            if (set.Wants(ordinal))
                _wanted[ordinal] = pod;
            else
                _condemned.Add(pod);
        }
    }

    private bool IsParallel => _set.Spec.PodManagementPolicy == "Parallel";

    /// <summary>The replicas that stay hold nothing up, so the surplus ones may go.</summary>
    public bool MayScaleDown => Create() is null;

    /// <param name="updateRevision">The pods' target revision.</param>
    public Step Next(string updateRevision) => Create() ?? (IsParallel ? DeleteAll() : DeleteInOrder()) ?? Replace(updateRevision);

    private Step? Create() => IsParallel ? CreateAll() : CreateInOrder();

    private Step? CreateInOrder()
    {
        for (long ordinal = _set.FirstOrdinal; ordinal < _set.EndOrdinal; ordinal++)
        {
            if (!_wanted.TryGetValue((int)ordinal, out var pod))
                return _mayCreate((int)ordinal) ? new([(int)ordinal], []) : Step.Wait;
            if (pod is { IsTerminal: true, IsTerminating: false })
                return new([], [pod]);
            if (!IsAvailable(pod))
                return Step.Wait;
        }
        return null;
    }

    private Step? CreateAll()
    {
        var missing = new List<int>();
        for (long ordinal = _set.FirstOrdinal; ordinal < _set.EndOrdinal && missing.Count < PodControl.Burst; ordinal++)
        {
            if (!_wanted.ContainsKey((int)ordinal) && _mayCreate((int)ordinal))
                missing.Add((int)ordinal);
        }
        V1Pod[] ended = [.. _wanted.Values.Where(p => p is { IsTerminal: true, IsTerminating: false }).Take(PodControl.Burst)];
        return missing.Count + ended.Length == 0 ? null : new(missing, ended);
    }

    /// <summary>One at a time; a broken one goes only when none below it is broken too.</summary>
    private Step? DeleteInOrder()
    {
        if (_condemned is not [var highest, ..])
            return null;
        var isNext = !highest.IsTerminating && (IsAvailable(highest) || highest == _condemned.FindLast(p => !IsAvailable(p)));
        return isNext ? new([], [highest]) : Step.Wait;
    }

    private Step? DeleteAll()
    {
        V1Pod[] going = [.. _condemned.Where(p => !p.IsTerminating).Take(PodControl.Burst)];
        return going.Length == 0 ? null : new([], going);
    }

    private Step Replace(string updateRevision)
    {
        if (_set.Spec.UpdateStrategy?.Type is "OnDelete")
            return Step.Wait;
        var rolling = _set.Spec.UpdateStrategy?.RollingUpdate;
        var first = (long)_set.FirstOrdinal + (rolling?.Partition ?? 0);
        return rolling?.MaxUnavailable is { } limit ? ReplaceWithin(limit, first, updateRevision) : ReplaceHighest(first, updateRevision);
    }

    /// <summary>One at a time, when those above it are well. Those below it do not matter.</summary>
    private Step ReplaceHighest(long first, string updateRevision)
    {
        for (var ordinal = _set.EndOrdinal - 1; ordinal >= first && _wanted.TryGetValue((int)ordinal, out var pod); ordinal--)
        {
            if (pod.Revision != updateRevision && !pod.IsTerminating)
                return new([], [pod]);
            if (!IsAvailable(pod))
                break;
        }
        return Step.Wait;
    }

    private Step ReplaceWithin(IntOrString maxUnavailable, long first, string updateRevision)
    {
        var old = _wanted
            .Reverse()
            .Where(r => r.Key >= first)
            .Select(r => r.Value)
            .Where(p => p.Revision != updateRevision && !p.IsTerminating)
            .ToLookup(IsAvailable);
        var unavailable = _set.EndOrdinal - _set.FirstOrdinal - _wanted.Values.Count(IsAvailable);
        // With zero allowed, the rollout would stall.
        var allowed = Math.Max(1, PodShare.Of(maxUnavailable, _set.Size, roundUp: false));
        var spare = (int)Math.Max(0, allowed - unavailable);
        // Replacing a broken pod costs no availability. But the new revision may be the bad one, so only so many may be trying it.
        var untried = _wanted.Values.Count(p => p.Revision != updateRevision && !p.IsTerminating && !IsAvailable(p));
        var tries = (int)Math.Max(0, allowed - (unavailable - untried));
        return new([], [.. old[false].Take(tries).Concat(old[true].Take(spare)).Take(PodControl.Burst)]);
    }

    private bool IsAvailable(V1Pod pod) =>
        pod.Status?.Phase == "Running" && !pod.IsTerminating && pod.IsAvailable(_set.Spec.MinReadySeconds ?? 0, _now);
}
