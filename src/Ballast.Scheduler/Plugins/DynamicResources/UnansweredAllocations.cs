using Ballast.Client;
using Ballast.Client.Informers;
using k8s.Models;

namespace Ballast.Scheduler.Plugins.DynamicResources;

/// <summary>
/// Allocations whose write failed, but may have been applied or still be. Other claims do not get their devices. Thread-safe.
/// </summary>
internal sealed class UnansweredAllocations(Informer<Resourcev1ResourceClaim> claims, TimeProvider time)
{
    /// <summary>For a claim that never changes again. Far longer than an API server works on a request.</summary>
    private static readonly TimeSpan Expiry = TimeSpan.FromMinutes(5);

    private readonly Lock _lock = new();
    private readonly List<(Resourcev1ResourceClaim Claim, long Since)> _writes = [];

    /// <param name="sent">With the devices, and the resourceVersion that the write was to replace.</param>
    public void Add(Resourcev1ResourceClaim sent)
    {
        lock (_lock)
            _writes.Add((sent, time.GetTimestamp()));
    }

    /// <summary>With the devices in their status.</summary>
    public IReadOnlyList<Resourcev1ResourceClaim> List()
    {
        lock (_lock)
        {
            _writes.RemoveAll(write => IsDecided(write.Claim) || HasExpired(write.Since));
            return [.. _writes.Select(write => write.Claim)];
        }
    }

    // Without a watch, an unchanged claim says nothing about the write.
    private bool HasExpired(long since) => !claims.IsInterrupted && time.GetElapsedTime(since) > Expiry;

    // Once the cache has a later version, it shows what became of the write, and the API would refuse a late one.
    private bool IsDecided(Resourcev1ResourceClaim sent) =>
        claims.HasReached(ResourceVersions.Parse(sent.Metadata.ResourceVersion))
        && claims.Store.Get(ObjectKey.Of(sent))?.Metadata.ResourceVersion != sent.Metadata.ResourceVersion;
}
