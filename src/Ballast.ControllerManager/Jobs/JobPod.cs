using System.Globalization;
using Ballast.Client;
using Ballast.ControllerManager.Pods;
using k8s.Models;

namespace Ballast.ControllerManager.Jobs;

/// <summary>One of a Job's pods, as the Job sees it.</summary>
internal sealed class JobPod
{
    public const string IndexKey = "batch.kubernetes.io/job-completion-index";
    public const string FailuresKey = "batch.kubernetes.io/job-index-failure-count";
    public const string IgnoredFailuresKey = "batch.kubernetes.io/job-index-ignored-failure-count";

    public JobPod(V1Job job, V1Pod pod)
    {
        Pod = pod;
        IsTracked = pod.IsTracked;
        Index = job.IsIndexed && Number(IndexKey) is { } index && index < job.Spec.Completions ? index : null;
        HasPlace = !job.IsIndexed || Index is not null;
        HasSucceeded = pod.Status?.Phase == "Succeeded";
        // An unscheduled pod has no kubelet to terminate it.
        HasFailed =
            pod.Status?.Phase == "Failed"
            || (pod.IsTerminating && !HasSucceeded && (!job.ReplacesEndedPodsOnly || string.IsNullOrEmpty(pod.Spec.NodeName)));
        Judgement = pod.IsActive || HasSucceeded ? null : FailurePolicy.Judge(job.Spec.PodFailurePolicy, pod);
    }

    public V1Pod Pod { get; }

    public string Uid => Pod.Metadata.Uid;

    /// <summary>Not counted permanently yet: it has the Job's finalizer.</summary>
    public bool IsTracked { get; }

    /// <summary>The completion index; null if the Job has no such index, or none at all.</summary>
    public int? Index { get; }

    /// <summary>False for a pod of an Indexed Job without an index of its own: its result does not count.</summary>
    public bool HasPlace { get; }

    public bool HasSucceeded { get; }

    public bool HasFailed { get; }

    /// <summary>What the failure policy says of a pod that has not succeeded.</summary>
    public (string Action, string Why)? Judgement { get; }

    public bool IsIgnored => Judgement?.Action == FailurePolicy.Ignore;

    /// <summary>How many pods of its index had failed before it.</summary>
    public int Failures => Number(FailuresKey) ?? 0;

    /// <summary>How many further failures the policy ignored.</summary>
    public int IgnoredFailures => Number(IgnoredFailuresKey) ?? 0;

    /// <summary>When its containers ended, as far as the API shows.</summary>
    public DateTime EndedAt
    {
        get
        {
            List<V1ContainerStatus> containers = [.. Pod.Status?.ContainerStatuses ?? [], .. Pod.SidecarStatuses];
            if (containers.Count > 0 && containers.All(c => c.State?.Terminated?.FinishedAt is not null))
                return containers.Max(c => c.State.Terminated.FinishedAt!.Value);
            if (Pod.Condition("Ready") is { Status: "False", LastTransitionTime: { } unready })
                return unready;
            return Pod.Metadata.DeletionTimestamp is { } deletion
                ? deletion.PlusSeconds(-Math.Clamp(Pod.Metadata.DeletionGracePeriodSeconds ?? 0, 0, int.MaxValue))
                : Pod.Metadata.CreationTimestamp ?? DateTime.UnixEpoch;
        }
    }

    private int? Number(string annotation) =>
        Pod.Metadata.Annotations is { } all
        && all.TryGetValue(annotation, out var text)
        && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;
}
