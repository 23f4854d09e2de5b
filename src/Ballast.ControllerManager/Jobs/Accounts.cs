using Ballast.ControllerManager.Pods;
using k8s.Models;

namespace Ballast.ControllerManager.Jobs;

/// <summary>
/// A Job's next status, and the pods that may go once it is written. Every pod is counted once, wherever the controller dies: its uid is
/// listed as uncounted while it has its finalizer, and moves into the number when the API shows it without. No I/O.
/// </summary>
internal sealed record Accounts(V1JobStatus Status, List<V1Pod> Counted)
{
    /// <summary>Keeps the status short; the rest waits for the next sync.</summary>
    private const int MaxUncounted = 500;

    /// <param name="tally">The Job and its pods.</param>
    /// <param name="outcome">How it ends; null if it continues.</param>
    /// <param name="created">How many pods were created that the tally does not have.</param>
    public static Accounts Of(Tally tally, Outcome? outcome, int created, DateTime now)
    {
        var job = tally.Job;
        var old = tally.Job.Status ?? new();
        var tracked = tally.Pods.FindAll(p => p.IsTracked);
        var uids = tracked.Select(p => p.Uid).ToHashSet();
        var (succeeded, moreSucceeded) = Settle(old.UncountedTerminatedPods?.Succeeded, uids);
        var (failed, moreFailed) = Settle(old.UncountedTerminatedPods?.Failed, uids);
        var listed = succeeded.Concat(failed).ToHashSet();
        var counted = new List<V1Pod>();
        foreach (var pod in tracked)
        {
            if (!listed.Contains(pod.Uid))
            {
                if (succeeded.Count + failed.Count >= MaxUncounted || !IsOver(tally, pod, outcome))
                    continue;
                if (pod.HasSucceeded && !job.IsIndexed) // an index is counted once by itself
                    succeeded.Add(pod.Uid);
                else if (!pod.HasSucceeded && pod.HasPlace && !pod.IsIgnored && (pod.HasFailed || outcome!.IsFailure))
                    failed.Add(pod.Uid);
            }
            counted.Add(pod.Pod);
        }
        var isDone =
            outcome is not null
            && job.TrueCondition(outcome.Interim) is not null
            && tracked.Count == 0
            && tally.Active.Count == 0
            && tally.Terminating == 0;
        var status = old with
        {
            StartTime = job.IsSuspended && outcome is null ? null : job.StartTimeAt(now),
            CompletionTime = isDone && !outcome!.IsFailure ? now : old.CompletionTime,
            Active = OrAbsent(tally.Active.Count + created),
            Ready = tally.Active.Count(p => p.Pod.IsReady),
            Terminating = tally.Terminating,
            Succeeded = OrAbsent(job.IsIndexed ? tally.Succeeded : (old.Succeeded ?? 0) + moreSucceeded),
            Failed = OrAbsent((old.Failed ?? 0) + moreFailed),
            CompletedIndexes = tally.SucceededIndexes.Count > 0 ? tally.SucceededIndexes.ToString() : null,
            FailedIndexes = tally.FailedIndexes?.ToString(),
            UncountedTerminatedPods = new()
            {
                Succeeded = succeeded.Count > 0 ? succeeded : null,
                Failed = failed.Count > 0 ? failed : null,
            },
            Conditions = Conditions(job, outcome, isDone, now),
        };
        return new(status, counted);
    }

    /// <returns>The uids that still have a pod with a finalizer, and how many have not: those are counted now.</returns>
    private static (List<string> Left, int Settled) Settle(IList<string>? uncounted, HashSet<string> tracked)
    {
        var left = (uncounted ?? []).Where(tracked.Contains).ToList();
        return (left, (uncounted?.Count ?? 0) - left.Count);
    }

    /// <summary>Whether the pod has finished, or its result no longer matters because the Job is ending.</summary>
    private static bool IsOver(Tally tally, JobPod pod, Outcome? outcome) =>
        outcome is not null
            ? !pod.Pod.IsActive
            : pod.HasSucceeded || (pod.HasFailed && !(pod.Index is { } index && tally.Replaceable.GetValueOrDefault(index) == pod));

    /// <summary>Upstream leaves these out if they are 0.</summary>
    private static int? OrAbsent(int count) => count == 0 ? null : count;

    private static IList<V1JobCondition>? Conditions(V1Job job, Outcome? outcome, bool isDone, DateTime now)
    {
        var conditions = job.Status?.Conditions;
        if (outcome is not null)
        {
            conditions = With(conditions, outcome.Interim, "True", outcome.Reason, outcome.Message, now);
            return isDone ? With(conditions, outcome.Final, "True", outcome.Reason, outcome.Message, now) : conditions;
        }
        if (job.IsSuspended)
            return With(conditions, "Suspended", "True", "JobSuspended", "Job suspended", now);
        return job.TrueCondition("Suspended") is null
            ? conditions
            : With(conditions, "Suspended", "False", "JobResumed", "Job resumed", now);
    }

    private static IList<V1JobCondition> With(
        IList<V1JobCondition>? all,
        string type,
        string status,
        string? reason,
        string? message,
        DateTime now
    )
    {
        if (all?.Any(c => c.Type == type && c.Status == status) == true)
            return all;
        var condition = new V1JobCondition
        {
            Type = type,
            Status = status,
            Reason = reason,
            Message = message,
            LastProbeTime = now,
            LastTransitionTime = now,
        };
        return [.. (all ?? []).Where(c => c.Type != type), condition];
    }
}
