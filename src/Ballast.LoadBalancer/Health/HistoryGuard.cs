using Ballast.ComponentBase.Health;
using Ballast.LoadBalancer.Backends;

namespace Ballast.LoadBalancer.Health;

/// <summary>
/// Keeps a balancer to the history of etcd that it knew. A machine that is reverted to when it was the only member is ready, and would
/// acknowledge writes that the others never see. Its revision gives it away. Safe for concurrent use.
/// </summary>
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
    private (long Revision, long At) _settled;
    private (long Revision, long At) _latest;

    /// <summary>Those that were listed when one last answered well. A reverted server lists only itself.</summary>
    private Backend[] _known = [];

    /// <param name="askedAt">The timestamp of the request that it answers.</param>
    public bool IsBehind(long revision, long askedAt)
    {
        lock (_gate)
            return (revision < _latest.Revision && IsBefore(_latest.At, askedAt))
                || (revision < _settled.Revision && IsBefore(_settled.At, askedAt));
    }

    /// <summary>Notes a server's answer, and says whether it may have clients.</summary>
    /// <param name="store">Null if it has named none: it has no etcd, or is not Ballast's.</param>
    public bool Admits(BackendAddress address, StoreRevision? store, bool isReady, long askedAt)
    {
        if (pool.Backends.FirstOrDefault(backend => backend.Address == address) is not { } server)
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
        server.IsReverted = IsBehind(store.Revision, askedAt) || (server.IsReverted && !IsVouchedFor(server));
        // A restore, or a revert of the whole cluster.
        if (store.Cluster != _cluster || 2 * _known.Count(known => known.IsReverted) > _known.Length)
            BeginAnew(store.Cluster);
        if (server.IsReverted)
        {
            server.Evict();
            return;
        }
        _known = [.. pool.Backends.Where(backend => backend.Listed)];
        if (store.Revision > _latest.Revision && (_latest == default || IsBefore(_latest.At, askedAt)))
        {
            _settled = _latest;
            _latest = (store.Revision, time.GetTimestamp());
        }
    }

    /// <summary>A reverted server writes on, and in time overtakes others that have no quorum, or have not been asked for long.</summary>
    private bool IsVouchedFor(Backend server) =>
        _known.Any(other => other != server && other.Health.State == BackendState.Ready)
        && (server.Listed || time.GetElapsedTime(_latest.At) < 3 * Margin);

    private void BeginAnew(ulong cluster)
    {
        _cluster = cluster;
        _settled = default;
        _latest = default;
        foreach (var backend in pool.Backends)
            backend.IsReverted = false;
    }

    private bool IsBefore(long seenAt, long askedAt) => time.GetElapsedTime(seenAt, askedAt) >= Margin;
}
