using System.Collections.Concurrent;
using System.Globalization;
using Ballast.Client;
using Ballast.Client.Informers;
using k8s.Models;

namespace Ballast.ControllerManager.EndpointSlices;

/// <summary>
/// The slices that were written and have not come back through the watch. Until they have, the cache is behind, and planning on it
/// would write the same endpoints twice. Thread-safe.
/// </summary>
internal sealed class UnseenWrites(Store<V1EndpointSlice> store, TimeProvider time)
{
    /// <summary>A slice that was deleted at once, or a watch that broke, must not hold up its service forever.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<ObjectKey, (string? Service, long Version, long At)> _writes = [];

    public void Wrote(V1EndpointSlice written)
    {
        _writes[ObjectKey.Of(written)] = (written.GetLabel("kubernetes.io/service-name"), VersionOf(written), time.GetTimestamp());
        if (store.Get(ObjectKey.Of(written)) is { } known)
            Saw(known); // the watch event arrived before the response
    }

    /// <returns>True if it needs no sync: it is what was written, and no sync has stopped waiting for it.</returns>
    public bool Saw(V1EndpointSlice slice)
    {
        var key = ObjectKey.Of(slice);
        if (!_writes.TryGetValue(key, out var write) || VersionOf(slice) < write.Version)
            return false;
        return _writes.TryRemove(KeyValuePair.Create(key, write)) && VersionOf(slice) == write.Version && IsAwaited(write.At);
    }

    /// <summary>True while any slice of the service is outstanding.</summary>
    public bool AnyOf(ObjectKey service) =>
        _writes.Any(w => w.Key.Namespace == service.Namespace && w.Value.Service == service.Name && IsAwaited(w.Value.At));

    private bool IsAwaited(long writtenAt) => time.GetElapsedTime(writtenAt) < Timeout;

    private static long VersionOf(V1EndpointSlice slice) =>
        long.TryParse(slice.Metadata.ResourceVersion, NumberStyles.None, CultureInfo.InvariantCulture, out var version)
            ? version
            : long.MaxValue;
}
