using System.Collections.Concurrent;
using Ballast.ApiMachinery.Objects;
using Ballast.Client;
using k8s.Models;

namespace Ballast.ControllerManager.Services;

/// <summary>
/// When the change happened that a Service's endpoints are written for. kube-proxy measures network programming latency from there.
/// Thread-safe for different Services.
/// </summary>
internal sealed class TriggerTimes
{
    private const string Annotation = "endpoints.kubernetes.io/last-change-trigger-time";

    // When the readiness of each pod had last changed, as of the previous sync.
    private readonly ConcurrentDictionary<ObjectKey, Dictionary<string, DateTime?>> _seen = [];

    /// <summary>
    /// Gives <paramref name="sync"/> the earliest change since the last sync that succeeded, so a retry is measured from there too. Null if
    /// the change has no time, like the deletion of a pod.
    /// </summary>
    public async Task WithTriggerAsync(V1Service service, IEnumerable<V1Pod> pods, Func<DateTime?, Task> sync)
    {
        var key = ObjectKey.Of(service);
        var now = pods.ToDictionary(p => p.Name(), p => p.Status?.Conditions?.FirstOrDefault(c => c.Type == "Ready")?.LastTransitionTime);
        await sync(
            _seen.TryGetValue(key, out var before)
                ? now.Where(p => p.Value != before.GetValueOrDefault(p.Key)).Min(p => p.Value)
                : service.Metadata.CreationTimestamp
        );
        _seen[key] = now;
    }

    public void Forget(ObjectKey service) => _seen.TryRemove(service, out _);

    /// <summary>A copy that carries the time. Null removes an older one, which would be measured again.</summary>
    public static V1ObjectMeta Stamp(V1ObjectMeta metadata, DateTime? trigger)
    {
        var annotations = metadata.Annotations?.Where(a => a.Key != Annotation).ToDictionary() ?? [];
        if (trigger is { } at)
            annotations[Annotation] = KubernetesTime.Format(at);
        return metadata with { Annotations = annotations.Count == 0 ? null : annotations };
    }
}
