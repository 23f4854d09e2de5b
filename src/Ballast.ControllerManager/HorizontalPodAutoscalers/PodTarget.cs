using Ballast.ApiMachinery.Quantities;
using Ballast.Client;
using k8s.Models;

namespace Ballast.ControllerManager.HorizontalPodAutoscalers;

/// <summary>The target average for a workload's pods. All values are thousandths.</summary>
internal abstract class PodTarget
{
    /// <summary>Compares what was measured with the target.</summary>
    public abstract Measured Compare(IReadOnlyDictionary<string, long> values);

    /// <summary>The usage assumed for a pod without metrics during a scale-down.</summary>
    public abstract long Assumed(string pod);
}

/// <summary>What pods measured.</summary>
/// <param name="Ratio">The ratio to the target; more than one asks for more pods.</param>
/// <param name="Average">A pod's value.</param>
/// <param name="Utilization">In percent of what the pods request, if the target is a utilization.</param>
internal readonly record struct Measured(double Ratio, long Average, int? Utilization = null);

/// <summary>An average value.</summary>
internal sealed class ValueTarget(long average) : PodTarget
{
    public override Measured Compare(IReadOnlyDictionary<string, long> values)
    {
        var measured = values.Values.Total(one => one) / values.Count;
        return new((double)measured / average, measured);
    }

    public override long Assumed(string pod) => average;
}

/// <summary>A percentage of what the pods request of a resource.</summary>
/// <param name="percent">The target.</param>
/// <param name="pods">The pods that the workload selects.</param>
/// <param name="resource">Its name.</param>
/// <param name="container">The one that counts; null for all.</param>
internal sealed class UtilizationTarget(int percent, IReadOnlyList<V1Pod> pods, string resource, string? container) : PodTarget
{
    private readonly Lazy<Dictionary<string, long>> _requests = new(() =>
        pods.ToDictionary(p => p.Metadata.Name, p => RequestOf(p, resource, container))
    );

    public override Measured Compare(IReadOnlyDictionary<string, long> values)
    {
        var known = values.Where(v => _requests.Value.ContainsKey(v.Key)).ToList();
        var used = known.Total(v => v.Value);
        var requested = known.Total(v => _requests.Value[v.Key]);
        if (requested == 0)
            throw new MetricException("no metrics returned matched known pods");
        var utilization = int.CreateSaturating((Int128)used * 100 / requested);
        return new((double)utilization / percent, used / known.Count, utilization);
    }

    public override long Assumed(string pod) => _requests.Value[pod] * Math.Max(100, percent) / 100;

    private static long RequestOf(V1Pod pod, string resource, string? container)
    {
        var counted = pod
            .Spec.Containers.Concat((pod.Spec.InitContainers ?? []).Where(c => c.RestartPolicy == "Always"))
            .Where(c => container is null || c.Name == container)
            .ToList();
        if (container is not null && counted.Count == 0)
            throw new MetricException($"container {container} not found in Pod {pod.Metadata.Name}");
        if (container is null && pod.Spec.Resources?.Requests is { Count: > 0 })
        {
            // What the pod does not request as a whole, any of its containers may.
            return Of(pod.Spec.Resources)
                ?? counted.Select(c => Of(c.Resources)).Aggregate((long?)null, (sum, one) => sum + one ?? sum ?? one)
                ?? throw new MetricException($"missing pod-level request for {resource} in Pod {pod.Metadata.Name}");
        }
        return counted.Total(c =>
            Of(c.Resources) ?? throw new MetricException($"missing request for {resource} in container {c.Name} of Pod {pod.Metadata.Name}")
        );

        long? Of(V1ResourceRequirements? resources) =>
            resources?.Requests is { } requests && requests.TryGetValue(resource, out var amount)
                ? Quantity.Parse(amount.ToString()).MilliValue
                : null;
    }
}

/// <summary>A metric yields no replica count. The message says why.</summary>
internal sealed class MetricException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>Puts <paramref name="what"/> before the message of a failure.</summary>
    public static async Task<T> ExplainAsync<T>(string what, Task<T> work)
    {
        try
        {
            return await work;
        }
        catch (MetricException e)
        {
            throw new MetricException(what + e.Message, e);
        }
    }
}
