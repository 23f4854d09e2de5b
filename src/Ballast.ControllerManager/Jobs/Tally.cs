using Ballast.ControllerManager.Pods;
using k8s.Models;

namespace Ballast.ControllerManager.Jobs;

/// <summary>The totals for a Job's pods, including those that its status does not count yet. No I/O.</summary>
internal sealed class Tally
{
    /// <param name="streak">As of the last sync.</param>
    public Tally(V1Job job, IEnumerable<V1Pod> pods, FailureStreak? streak = null)
    {
        Job = job;
        Pods = [.. pods.Select(p => new JobPod(job, p))];
        Streak = FailureStreak.Of(job.Metadata.Uid, Pods, streak);
        Active = Pods.FindAll(p => p.Pod.IsActive);
        Terminating = Pods.Count(p => p.Pod.IsTerminating && !p.Pod.IsTerminal);
        var status = job.Status ?? new();
        var succeeded = status.UncountedTerminatedPods?.Succeeded ?? [];
        var failed = (status.UncountedTerminatedPods?.Failed ?? []).ToHashSet();
        var listed = failed.Concat(succeeded).ToHashSet();
        var fresh = Pods.FindAll(p => p.IsTracked && p.HasPlace && !listed.Contains(p.Uid));
        Failed = (status.Failed ?? 0) + failed.Count + fresh.Count(p => p.HasFailed && !p.IsIgnored);
        if (!job.IsIndexed)
        {
            Succeeded = (status.Succeeded ?? 0) + succeeded.Count + fresh.Count(p => p.HasSucceeded);
            return;
        }
        SucceededIndexes = IndexSet
            .Parse(status.CompletedIndexes, Completions)
            .With(fresh.Where(p => p.HasSucceeded).Select(p => p.Index!.Value));
        Succeeded = SucceededIndexes.Count;
        if (job.Spec.BackoffLimitPerIndex is not { } limit)
            return;
        // The pods that an ending Job deletes say nothing about their indexes.
        var isEnding = Outcome.Recorded(job) is not null;
        var ended = Pods.Where(p =>
            !(isEnding && p.Pod.IsTerminating) && p is { IsTracked: true, HasFailed: true, Index: not null } && EndsIndex(p, limit)
        );
        FailedIndexes = IndexSet.Parse(status.FailedIndexes, Completions).With(ended.Select(p => p.Index!.Value));
        Replaceable = LastFailed();
    }

    public V1Job Job { get; }

    public List<JobPod> Pods { get; }

    public List<JobPod> Active { get; }

    public FailureStreak Streak { get; }

    /// <summary>The number of pods that are still terminating.</summary>
    public int Terminating { get; }

    public int Succeeded { get; }

    public int Failed { get; }

    public IndexSet SucceededIndexes { get; } = IndexSet.Empty;

    /// <summary>Null if the Job has no limit of failures for each index.</summary>
    public IndexSet? FailedIndexes { get; }

    /// <summary>
    /// The last failed pod of each index that waits for another one, if each index has its own limit. It stays until then: the next pod
    /// takes its number of failures over.
    /// </summary>
    public IReadOnlyDictionary<int, JobPod> Replaceable { get; } = new Dictionary<int, JobPod>();

    /// <summary>The completion count of an Indexed Job.</summary>
    public int Completions => Job.Spec.Completions ?? 0;

    private static bool EndsIndex(JobPod pod, int limit) =>
        pod.Judgement?.Action == FailurePolicy.FailIndex || (!pod.IsIgnored && pod.Failures >= limit);

    private Dictionary<int, JobPod> LastFailed()
    {
        var active = Active.Select(p => p.Index).ToHashSet();
        return Pods.Where(p =>
                p is { IsTracked: true, HasFailed: true, Index: { } index }
                && !SucceededIndexes.Contains(index)
                && !FailedIndexes!.Contains(index)
                && !active.Contains(index)
            )
            .GroupBy(p => p.Index!.Value)
            .ToDictionary(g => g.Key, g => g.MaxBy(p => ((long)p.Failures + p.IgnoredFailures, p.EndedAt))!);
    }
}
