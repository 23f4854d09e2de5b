using Ballast.ComponentBase.Waiting;
using Ballast.ControllerManager.Pods;
using Ballast.ControllerManager.ReplicaSets;
using k8s.Models;

namespace Ballast.ControllerManager.Jobs;

/// <summary>The next action for an unfinished Job. No I/O.</summary>
/// <param name="Create">Pods to create.</param>
/// <param name="Surplus">Active pods that it does not want: they count neither as failed nor as succeeded.</param>
/// <param name="Wait">When to requeue, since pods that failed are not replaced at once; zero if there is nothing to wait for.</param>
internal sealed record Step(IReadOnlyList<Func<V1Pod>> Create, IReadOnlyList<V1Pod> Surplus, TimeSpan Wait)
{
    private static readonly Backoff Delays = new(TimeSpan.FromSeconds(10), TimeSpan.FromMinutes(10));
    private static readonly Step Nothing = new([], [], TimeSpan.Zero);

    public static Step Next(Tally tally, DateTime now)
    {
        var job = tally.Job;
        var active = tally.Active.Count;
        var wanted = Wanted(tally);
        if (Unwanted(tally, wanted) is { Count: > 0 } surplus)
            return Nothing with { Surplus = surplus };
        var missing = Math.Min(wanted - active - (job.ReplacesEndedPodsOnly ? tally.Terminating : 0), PodControl.Burst);
        if (missing <= 0)
            return Nothing;
        if (tally.FailedIndexes is not null)
            return Independently(tally, missing, now);
        if (Backoff(tally, now) is { Ticks: > 0 } wait)
            return Nothing with { Wait = wait };
        return Nothing with
        {
            Create = job.IsIndexed
                ? [.. Taken(tally).Missing(tally.Completions).Take(missing).Select(Func<V1Pod> (i) => () => NewPods.Indexed(job, i))]
                : [.. Enumerable.Repeat(() => NewPods.Plain(job), missing)],
        };
    }

    /// <summary>How many pods should be active.</summary>
    private static int Wanted(Tally tally)
    {
        var parallelism = tally.Job.Spec.Parallelism ?? 1;
        if (tally.Job.IsSuspended)
            return 0;
        if (tally.Job.Spec.Completions is { } completions)
            return Math.Clamp(completions - tally.Succeeded, 0, Math.Max(0, parallelism));
        return tally.Succeeded > 0 ? tally.Active.Count : parallelism;
    }

    /// <summary>Pods without an index of their own, and then any surplus, starting with those that nobody would count.</summary>
    private static List<V1Pod> Unwanted(Tally tally, int wanted)
    {
        var pods = tally.Active.ConvertAll(p => p.Pod);
        var order = DeletionRanking.YoungestFirst(pods).OrderBy(p => p.IsTracked).ToList();
        if (!tally.Job.IsIndexed)
            return order[..Math.Clamp(pods.Count - wanted, 0, PodControl.Burst)];
        var indexes = tally.Active.ToDictionary(p => p.Uid, p => p.Index);
        var keepers = order.GroupBy(p => indexes[p.Metadata.Uid]).Where(g => g.Key is not null).Select(g => g.Last()).ToHashSet();
        var misplaced = order.FindAll(p => !keepers.Contains(p));
        return [.. misplaced.Concat(order.Where(keepers.Contains).Take(keepers.Count - wanted)).Take(PodControl.Burst)];
    }

    /// <summary>If each index has its own limit of failures, it has its own backoff too.</summary>
    private static Step Independently(Tally tally, int missing, DateTime now)
    {
        var waits = tally.Replaceable.ToDictionary(
            r => r.Key,
            r => Remaining((long)r.Value.Failures + r.Value.IgnoredFailures + 1, r.Value.EndedAt, now)
        );
        Func<V1Pod>[] create =
        [
            .. Taken(tally)
                .Missing(tally.Completions)
                .Where(i => waits.GetValueOrDefault(i) <= TimeSpan.Zero)
                .Take(missing)
                .Select(Func<V1Pod> (i) => () => NewPods.Indexed(tally.Job, i, tally.Replaceable.GetValueOrDefault(i))),
        ];
        var later = waits.Values.Where(w => w > TimeSpan.Zero).DefaultIfEmpty().Min();
        return new(create, [], create.Length < missing ? later : TimeSpan.Zero);
    }

    /// <summary>The indexes that need no pod now.</summary>
    private static IndexSet Taken(Tally tally)
    {
        var job = tally.Job;
        var busy = tally.Pods.Where(p => p.Pod.IsActive || (job.ReplacesEndedPodsOnly && !p.Pod.IsTerminal));
        return tally.SucceededIndexes.With(tally.FailedIndexes ?? IndexSet.Empty).With(busy.Select(p => p.Index).OfType<int>());
    }

    private static TimeSpan Backoff(Tally tally, DateTime now) =>
        tally.Streak.Failures is { Count: > 0 } failures ? Remaining(failures.Count, failures.Values.Max(), now) : TimeSpan.Zero;

    /// <summary>Twice as long after each failure.</summary>
    private static TimeSpan Remaining(long failures, DateTime last, DateTime now) => Delays.After(failures) - (now - last);
}
