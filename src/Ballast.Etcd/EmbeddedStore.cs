using System.Runtime.CompilerServices;

namespace Ballast.Etcd;

/// <summary>
/// etcd's keys, history, watches and leases in this process's memory, for test clusters. Nothing reaches a disk, so no component has a flag
/// for it. It passes the same contract tests as etcd. Safe for concurrent use.
/// </summary>
public sealed class EmbeddedStore(TimeProvider time) : IKeyValues, IWatches, ILeases, IDisposable
{
    /// <summary>etcd's default <c>--max-request-bytes</c>.</summary>
    private const int MaxRequestBytes = 1536 * 1024;

    private readonly Lock _gate = new(); // guards all below
    private readonly RevisionHistory _history = new();
    private readonly Dictionary<long, (ITimer Expiry, TimeSpan Ttl)> _leases = [];
    private long _lastLease;
    private TaskCompletionSource? _changed;

    public EtcdClient CreateClient() => new(this, this, this);

    public Task<EtcdKeyValue?> GetAsync(string key, CancellationToken cancel, bool serializable = false) =>
        Locked(() => _history.Get(key), cancel);

    public Task<long> CurrentRevisionAsync(CancellationToken cancel) => Locked(() => _history.Revision, cancel);

    public Task<RangeResult> RangeAsync(KeyRange range, RangeOptions options, CancellationToken cancel) =>
        Locked(
            () =>
            {
                var all = _history.Range(range, options.Revision);
                var isCut = options.Limit > 0 && options.Limit < all.Count && !options.CountOnly;
                var page = options.CountOnly ? [] : all[..(isCut ? (int)options.Limit : all.Count)];
                return new RangeResult(page, _history.Revision, all.Count, isCut);
            },
            cancel
        );

    public Task<TransactionResult> CreateAsync(string key, ReadOnlyMemory<byte> value, long lease, CancellationToken cancel) =>
        PutIfModRevisionAsync(key, 0, value, lease, cancel);

    public Task<TransactionResult> PutIfModRevisionAsync(
        string key,
        long modRevision,
        ReadOnlyMemory<byte> value,
        long lease,
        CancellationToken cancel,
        IReadOnlyList<KeyRevision>? others = null
    ) => Locked(() => Transact(ModRevisionOf(key) == modRevision, new(key, value.ToArray(), lease), others ?? []), cancel);

    public Task<TransactionResult> PutIfVersionAsync(string key, long version, ReadOnlyMemory<byte> value, CancellationToken cancel) =>
        Locked(() => Transact((_history.Get(key)?.Version ?? 0) == version, new(key, value.ToArray()), []), cancel);

    public Task<TransactionResult> DeleteIfModRevisionAsync(
        string key,
        long modRevision,
        CancellationToken cancel,
        IReadOnlyList<KeyRevision>? others = null
    ) => Locked(() => Transact(ModRevisionOf(key) == modRevision, new(key, null), others ?? []), cancel);

    public Task CompactAsync(long revision, CancellationToken cancel) => Locked(() => _history.Compact(revision), cancel);

    public Task<long> GrantAsync(long seconds, CancellationToken cancel) =>
        Locked(
            () =>
            {
                var lease = ++_lastLease;
                var ttl = TimeSpan.FromSeconds(seconds);
                _leases[lease] = (time.CreateTimer(_ => TryEnd(lease), null, ttl, Timeout.InfiniteTimeSpan), ttl);
                return lease;
            },
            cancel
        );

    public Task<bool> KeepAliveAsync(long lease, CancellationToken cancel) =>
        Locked(() => _leases.TryGetValue(lease, out var held) && held.Expiry.Change(held.Ttl, Timeout.InfiniteTimeSpan), cancel);

    public Task RevokeAsync(long lease, CancellationToken cancel) => Locked(() => TryEnd(lease) ? lease : throw NoSuchLease(), cancel);

    public async IAsyncEnumerable<EtcdEventBatch> WatchAsync(
        KeyRange range,
        long startRevision,
        bool withPrevious,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        var next = startRevision > 0 ? startRevision : await CurrentRevisionAsync(cancel).ConfigureAwait(false) + 1;
        while (true)
        {
            EtcdEvent[] events;
            Task changed;
            lock (_gate)
            {
                events = [.. _history.Since(next, range).Select(change => withPrevious ? change : change with { Previous = null })];
                next = Math.Max(next, _history.Revision + 1);
                changed = (_changed ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }
            if (events.Length > 0)
                yield return new(events, events[^1].KeyValue.ModRevision);
            await changed.WaitAsync(cancel).ConfigureAwait(false);
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            foreach (var (timer, _) in _leases.Values)
                timer.Dispose();
            _leases.Clear();
        }
    }

    private TransactionResult Transact(bool holds, KeyChange change, IReadOnlyList<KeyRevision> others)
    {
        KeyChange[] changes =
        [
            change,
            .. others.Where(other => other.NewValue is not null).Select(other => new KeyChange(other.Key, other.NewValue!.Value.ToArray())),
            .. others.Where(other => other.IsDeleted).Select(other => new KeyChange(other.Key, null)),
        ];
        if (changes.Sum(c => c.Key.Length + (c.Value?.Length ?? 0L)) > MaxRequestBytes)
            throw new EtcdException(EtcdError.TooLarge, "etcdserver: request is too large");
        if (
            !holds
            || others.Any(other => other.ModRevision != KeyRevision.Any && other.RevisionOf(_history.Get(other.Key)) != other.ModRevision)
        )
            return new(false, _history.Revision, _history.Get(change.Key))
            {
                Others = [.. others.Select(o => o.RevisionOf(_history.Get(o.Key)))],
            };
        if (change.Lease != 0 && !_leases.ContainsKey(change.Lease))
            throw NoSuchLease();
        Commit(changes);
        return new(true, _history.Revision, null);
    }

    private bool TryEnd(long lease)
    {
        lock (_gate)
        {
            if (!_leases.Remove(lease, out var ended))
                return false;
            ended.Expiry.Dispose();
            Commit([.. _history.Range(KeyRange.All, 0).Where(kv => kv.Lease == lease).Select(kv => new KeyChange(kv.Key, null))]);
            return true;
        }
    }

    private void Commit(KeyChange[] changes)
    {
        _history.Commit(changes);
        _changed?.SetResult();
        _changed = null;
    }

    private long ModRevisionOf(string key) => _history.Get(key)?.ModRevision ?? 0;

    private static EtcdException NoSuchLease() => new(EtcdError.NotFound, "etcdserver: requested lease not found");

    private Task<T> Locked<T>(Func<T> call, CancellationToken cancel)
    {
        if (cancel.IsCancellationRequested)
            return Task.FromCanceled<T>(cancel);
        try
        {
            lock (_gate)
                return Task.FromResult(call());
        }
        catch (EtcdException refused)
        {
            return Task.FromException<T>(refused);
        }
    }
}
