using Ballast.ComponentBase.Health;
using Ballast.LoadBalancer.Backends;

namespace Ballast.LoadBalancer.Health;

/// <summary>Keeps clients away from a server whose etcd has gone back in time. Safe for concurrent use.</summary>
/// <remarks>
/// A cluster begins with one control plane, and somebody takes a snapshot of that virtual machine. Later, with three control planes, the
/// machine is reverted to it. Its etcd is then a quorum of one, so its server is ready, and would acknowledge writes that the others never
/// see. But it reports revision 500 when we have already seen 90,000.
/// </remarks>
internal sealed class HistoryGuard(BackendPool pool, TimeProvider time)
{
    public const string Reverted = "its etcd has gone back to an earlier revision; if that is intended, restart this load balancer";

    /// <summary>
    /// Server A reports revision 100. Server B may still answer 99 to a request that left a moment later, without having lost anything.
    /// So an answer is compared only with revisions that were reported this long before its request.
    /// </summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new(); // Guards all below.
    private ulong _cluster;

    /// <summary>The highest revision that was noted, and when. It may be too recent to compare an answer with.</summary>
    private Sighting _latest;

    /// <summary>The one before. It is at least <see cref="Margin"/> older.</summary>
    private Sighting _previous;

    /// <summary>The servers that were listed at the last good answer. The pool will not do: a reverted server lists only itself.</summary>
    private Backend[] _known = [];

    /// <param name="revision">What a server has answered.</param>
    /// <param name="askedAt">The timestamp of the request.</param>
    public bool IsBehind(long revision, long askedAt)
    {
        lock (_gate)
            return IsBehind(_latest, revision, askedAt) || IsBehind(_previous, revision, askedAt);
    }

    /// <summary>Notes a server's answer, and says whether it may have clients.</summary>
    /// <param name="store">Null if it has named none: it has no etcd, or is not Ballast's.</param>
    public bool Admits(BackendAddress address, StoreRevision? store, bool isReady, long askedAt)
    {
        var server = pool.Backends.FirstOrDefault(backend => backend.Address == address);
        if (server is null)
            return true;
        lock (_gate)
        {
            if (store is not null)
                Judge(server, store, askedAt);
            else if (isReady)
                server.IsReverted = false;
            return !server.IsReverted;
        }
    }

    private void Judge(Backend server, StoreRevision store, long askedAt)
    {
        if (IsBehind(store.Revision, askedAt))
            server.IsReverted = true;
        else if (server.IsReverted && IsReallyCaughtUp(server))
            server.IsReverted = false;

        // Another cluster ID means a restore. If most servers have gone back, the whole cluster was reverted on purpose.
        var areMostReverted = 2 * _known.Count(known => known.IsReverted) > _known.Length;
        if (store.Cluster != _cluster || areMostReverted)
            ForgetHistory(store.Cluster);

        if (server.IsReverted)
        {
            server.Evict();
            return;
        }

        _known = [.. pool.Backends.Where(backend => backend.Listed)];
        if (store.Revision > _latest.Revision && (_latest == default || IsOldEnough(_latest, askedAt)))
        {
            _previous = _latest;
            _latest = new Sighting(store.Revision, time.GetTimestamp());
        }
    }

    /// <summary>
    /// A reverted server keeps writing, so one day it passes the highest revision that we know. That means nothing if our knowledge is
    /// stale: if the other servers have no quorum, or we have not seen their revision for a while. A server that the others list again has
    /// rejoined their etcd.
    /// </summary>
    private bool IsReallyCaughtUp(Backend server)
    {
        var isAnotherReady = _known.Any(other => other != server && other.Health.State == BackendState.Ready);
        var isLatestFresh = time.GetElapsedTime(_latest.At) < 3 * Margin;
        return isAnotherReady && (server.Listed || isLatestFresh);
    }

    private void ForgetHistory(ulong cluster)
    {
        _cluster = cluster;
        _previous = default;
        _latest = default;
        foreach (var backend in pool.Backends)
            backend.IsReverted = false;
    }

    private bool IsBehind(Sighting seen, long revision, long askedAt) => revision < seen.Revision && IsOldEnough(seen, askedAt);

    private bool IsOldEnough(Sighting seen, long askedAt) => time.GetElapsedTime(seen.At, askedAt) >= Margin;

    private readonly record struct Sighting(long Revision, long At);
}
