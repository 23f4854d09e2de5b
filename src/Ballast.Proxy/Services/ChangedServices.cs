using System.Collections.Concurrent;
using System.Globalization;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Proxy.Services;

/// <summary>The Services to look at again, each with the start of its network programming latency. Thread-safe.</summary>
/// <param name="started">What happened before has waited for this kube-proxy to start, and not for its rules.</param>
internal sealed class ChangedServices(DateTimeOffset started)
{
    private readonly ConcurrentDictionary<ObjectKey, DateTimeOffset?> _causes = [];

    public ICollection<ObjectKey> Keys => _causes.Keys;

    public void Add(ObjectKey service, DateTimeOffset? cause = null) => _causes.AddOrUpdate(service, cause, (_, first) => first ?? cause);

    /// <summary>When the change happened that a slice was written for. Null if it has no time, or was measured before.</summary>
    /// <param name="was">Null for a new slice.</param>
    public DateTimeOffset? CauseOf(V1EndpointSlice? was, V1EndpointSlice now) =>
        TriggerOf(now) is { } trigger && trigger > started && trigger != TriggerOf(was) ? trigger : null;

    /// <returns>The first known cause since the Service was last taken.</returns>
    public DateTimeOffset? Take(ObjectKey service) => _causes.TryRemove(service, out var cause) ? cause : null;

    private static DateTimeOffset? TriggerOf(V1EndpointSlice? slice) =>
        DateTimeOffset.TryParse(
            slice?.GetAnnotation("endpoints.kubernetes.io/last-change-trigger-time"),
            CultureInfo.InvariantCulture,
            out var time
        )
            ? time
            : null;
}
