using k8s.Models;

namespace Ballast.ControllerManager.Jobs;

/// <summary>
/// How a Job ends. It is recorded as <see cref="Interim"/> first, and as <see cref="Final"/> when every pod has ended and is counted.
/// </summary>
internal sealed record Outcome(string Interim, string? Reason, string? Message)
{
    private const string FailureTarget = "FailureTarget";
    private const string SuccessCriteriaMet = "SuccessCriteriaMet";

    public bool IsFailure => Interim == FailureTarget;

    public string Final => IsFailure ? "Failed" : "Complete";

    /// <summary>Null while there is work left. A recorded outcome is final.</summary>
    public static Outcome? Of(Tally tally, DateTime now) =>
        Recorded(tally.Job)
        ?? FailedByPolicy(tally)
        ?? PastLimit(tally)
        ?? PastDeadline(tally.Job, now)
        ?? FailedByIndexes(tally)
        ?? SuccessPolicy(tally)
        ?? Completed(tally);

    public static Outcome? Recorded(V1Job job) => Recorded(job, SuccessCriteriaMet) ?? Recorded(job, FailureTarget);

    private static Outcome? Recorded(V1Job job, string type) =>
        job.TrueCondition(type) is { } condition ? new(type, condition.Reason, condition.Message) : null;

    private static Outcome? FailedByPolicy(Tally tally) =>
        tally.Pods.Find(p => p.HasFailed && p.Judgement?.Action == FailurePolicy.FailJob) is { } pod
            ? new(FailureTarget, "PodFailurePolicy", pod.Judgement!.Value.Why)
            : null;

    private static Outcome? PastLimit(Tally tally)
    {
        var limit = tally.Job.Spec.BackoffLimit ?? (tally.Job.Spec.BackoffLimitPerIndex is null ? 6 : int.MaxValue);
        return tally.Failed > limit || Restarts(tally) >= Math.Max(1, limit)
            ? new(FailureTarget, "BackoffLimitExceeded", "Job has reached the specified backoff limit")
            : null;
    }

    /// <summary>For pods whose containers restart in place, restarts count as failures.</summary>
    private static long Restarts(Tally tally) =>
        tally.Job.Spec.Template.Spec.RestartPolicy != "OnFailure"
            ? 0
            : tally
                .Pods.Where(p => p.Pod.Status?.Phase is "Running" or "Pending")
                .SelectMany(p => (p.Pod.Status.InitContainerStatuses ?? []).Concat(p.Pod.Status.ContainerStatuses ?? []))
                .Sum(c => (long)c.RestartCount);

    private static Outcome? PastDeadline(V1Job job, DateTime now) =>
        !job.IsSuspended
        && job.Spec.ActiveDeadlineSeconds is { } seconds
        && job.StartTimeAt(now) is { } start
        && (now - start).TotalSeconds >= seconds
            ? new(FailureTarget, "DeadlineExceeded", "Job was active longer than specified deadline")
            : null;

    private static Outcome? FailedByIndexes(Tally tally)
    {
        if (tally.FailedIndexes is not { Count: > 0 } failed)
            return null;
        if (failed.Count > tally.Job.Spec.MaxFailedIndexes)
            return new(FailureTarget, "MaxFailedIndexesExceeded", "Job has exceeded the specified maximal number of failed indexes");
        return (long)failed.Count + tally.SucceededIndexes.Count >= tally.Completions
            ? new(FailureTarget, "FailedIndexes", "Job has failed indexes")
            : null;
    }

    private static Outcome? SuccessPolicy(Tally tally)
    {
        var rules = tally.Job.Spec.SuccessPolicy?.Rules ?? [];
        for (var i = 0; i < rules.Count && tally.SucceededIndexes.Count > 0; i++)
        {
            if (IsMet(rules[i], tally))
                return new(SuccessCriteriaMet, "SuccessPolicy", $"Matched rules at index {i}");
        }
        return null;
    }

    private static bool IsMet(V1SuccessPolicyRule rule, Tally tally)
    {
        if (rule.SucceededIndexes is null)
            return tally.SucceededIndexes.Count >= rule.SucceededCount;
        var wanted = IndexSet.Parse(rule.SucceededIndexes, tally.Completions);
        var reached = wanted.CountIn(tally.SucceededIndexes);
        return wanted.Count > 0 && (reached == wanted.Count || reached >= rule.SucceededCount);
    }

    /// <summary>Without a number of completions the first success ends the work, when the others have ended too.</summary>
    /// <remarks>A suspension ends the others. Such a Job completes at once, instead of being marked as suspended first.</remarks>
    private static Outcome? Completed(Tally tally) =>
        (tally.Active.Count == 0 || tally.Job.IsSuspended) && tally.Succeeded >= (tally.Job.Spec.Completions ?? 1)
            ? new(SuccessCriteriaMet, "CompletionsReached", "Reached expected number of succeeded pods")
            : null;
}
