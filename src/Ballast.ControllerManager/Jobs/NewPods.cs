using System.Globalization;
using Ballast.ControllerManager.Pods;
using k8s.Models;

namespace Ballast.ControllerManager.Jobs;

/// <summary>Creates a Job's pods.</summary>
internal static class NewPods
{
    private const string IndexVariable = "JOB_COMPLETION_INDEX";

    /// <summary>The server appends five characters, and the result must be a valid hostname.</summary>
    private const int MaxPrefixLength = 63 - 5;

    public static V1Pod Plain(V1Job job)
    {
        var pod = PodFactory.FromTemplate(job.Spec.Template, job);
        string[] finalizers = [.. (pod.Metadata.Finalizers ?? []).Union([TrackingFinalizer.Name])];
        return pod with { Metadata = pod.Metadata with { Finalizers = finalizers } };
    }

    /// <param name="job">An Indexed Job.</param>
    /// <param name="index">The completion index.</param>
    /// <param name="failed">The failed pod that it replaces, if each index has its own limit of failures.</param>
    public static V1Pod Indexed(V1Job job, int index, JobPod? failed = null)
    {
        var pod = Plain(job);
        var text = index.ToString(CultureInfo.InvariantCulture);
        var labels = With(pod.Metadata.Labels, text);
        var annotations = With(pod.Metadata.Annotations, text);
        if (job.Spec.BackoffLimitPerIndex is not null)
            CountFailures(annotations, failed);
        var suffix = $"-{text}-";
        var prefix = job.Metadata.Name[..Math.Min(job.Metadata.Name.Length, MaxPrefixLength - suffix.Length)];
        return pod with
        {
            Metadata = pod.Metadata with { GenerateName = prefix + suffix, Labels = labels, Annotations = annotations },
            Spec = pod.Spec with
            {
                Hostname = $"{job.Metadata.Name}-{text}",
                Containers = WithIndex(pod.Spec.Containers),
                InitContainers = WithIndex(pod.Spec.InitContainers),
            },
        };
    }

    private static Dictionary<string, string> With(IDictionary<string, string>? all, string index) =>
        new(all ?? new Dictionary<string, string>()) { [JobPod.IndexKey] = index };

    private static void CountFailures(Dictionary<string, string> annotations, JobPod? failed)
    {
        var counted = (long)(failed?.Failures ?? 0) + (failed is { IsIgnored: false } ? 1 : 0);
        var ignored = (long)(failed?.IgnoredFailures ?? 0) + (failed is { IsIgnored: true } ? 1 : 0);
        annotations[JobPod.FailuresKey] = Math.Min(counted, int.MaxValue).ToString(CultureInfo.InvariantCulture);
        if (ignored > 0)
            annotations[JobPod.IgnoredFailuresKey] = Math.Min(ignored, int.MaxValue).ToString(CultureInfo.InvariantCulture);
    }

    private static IList<V1Container>? WithIndex(IList<V1Container>? containers) =>
        containers is null
            ? null
            :
            [
                .. containers.Select(c =>
                    c.Env?.Any(e => e.Name == IndexVariable) == true ? c : c with { Env = [.. c.Env ?? [], Variable()] }
                ),
            ];

    private static V1EnvVar Variable() =>
        new()
        {
            Name = IndexVariable,
            ValueFrom = new() { FieldRef = new() { FieldPath = $"metadata.labels['{JobPod.IndexKey}']" } },
        };
}
