using System.Diagnostics.CodeAnalysis;

namespace Ballast.LoadBalancer.Backends;

/// <summary>One API server: its health, its place in the list, and the signals its connections listen to. Thread-safe.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The sources have no timer and no parent: nothing is held.")]
public sealed class Backend(BackendAddress address, bool seed, TimeProvider time)
{
    private const long Never = long.MinValue;

    private readonly Lock _gate = new();
    private volatile BackendHealth _health = new(BackendState.Unknown, null, time.GetUtcNow()) { SinceTimestamp = time.GetTimestamp() };
    private CancellationTokenSource _unanswered = new();
    private CancellationTokenSource _evicted = new();
    private volatile object? _unlistedSince;
    private volatile bool _isEjected;
    private volatile bool _wasReady;
    private volatile bool _wasInService = !seed;
    private int _connections;
    private long _heard = Never;
    private long _asked = Never;
    private int _isAwaited;

    public BackendAddress Address { get; } = address;

    /// <summary>Named on the command line: never forgotten, because it may be the last way back to the cluster.</summary>
    public bool Seed { get; } = seed;

    public BackendHealth Health => _health;

    /// <summary>For how long the cluster has had it off its list; null while it is on it.</summary>
    public TimeSpan? UnlistedFor => _unlistedSince is long since ? time.GetElapsedTime(since) : null;

    public bool Listed => _unlistedSince is null;

    /// <summary>Whether it has ever been ready. If not, it may still be starting.</summary>
    internal bool WasReady => _wasReady;

    /// <summary>Its connections were closed, and it has not been ready since.</summary>
    public bool IsEjected => _isEjected;

    /// <summary>Its etcd has another history than the cluster's. It gets no client, even if no other server answers.</summary>
    internal bool IsReverted
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>Pods may still be connected to it, even if it has left the cluster's list.</summary>
    internal bool HasFailedInService => _wasInService && IsOut;

    /// <summary>For how long it has not been ready, or has been off the list, whichever is longer; null if neither.</summary>
    internal TimeSpan? DrainingFor =>
        IsOut && time.GetElapsedTime(_health.SinceTimestamp) is var failed && !(UnlistedFor > failed) ? failed : UnlistedFor;

    private bool IsOut => _health.State is BackendState.NotReady or BackendState.Down;

    /// <summary>Connections open or being opened.</summary>
    public int Connections => Volatile.Read(ref _connections);

    /// <summary>Fires when it is down: connections still waiting for this server's first byte move to another.</summary>
    public CancellationToken Unanswered => Volatile.Read(ref _unanswered).Token;

    /// <summary>Fires when its connections have to end now.</summary>
    public CancellationToken Evicted => Volatile.Read(ref _evicted).Token;

    public void Enter() => Interlocked.Increment(ref _connections);

    public void Leave() => Interlocked.Decrement(ref _connections);

    /// <summary>Notes that one of its connections brought bytes, at a timestamp of the monotonic clock.</summary>
    public void Heard(long timestamp)
    {
        Volatile.Write(ref _heard, timestamp);
        Volatile.Write(ref _asked, Never);
    }

    /// <summary>Notes that a client has sent it bytes.</summary>
    /// <returns>True for one caller until <see cref="StopAwaiting"/>: the one that is to see whether anything comes back.</returns>
    internal bool Asked(long timestamp)
    {
        Interlocked.CompareExchange(ref _asked, timestamp, Never);
        return Interlocked.Exchange(ref _isAwaited, 1) == 0;
    }

    /// <summary>The timestamp of the first bytes to it since it was last heard; null if there were none.</summary>
    internal long? UnansweredSince => Volatile.Read(ref _asked) is var asked && asked == Never ? null : asked;

    internal void StopAwaiting()
    {
        Volatile.Write(ref _asked, Never);
        Volatile.Write(ref _isAwaited, 0);
    }

    /// <summary>The timestamp of the last bytes from it; null if there were none.</summary>
    public long? LastHeard => Volatile.Read(ref _heard) is var heard && heard == Never ? null : heard;

    public void List() => (_unlistedSince, _wasInService) = (null, true);

    public void Unlist() => _unlistedSince ??= time.GetTimestamp();

    public void RedirectWaitingClients() => Fire(ref _unanswered);

    /// <summary>Ends every connection it has now; later ones are not touched.</summary>
    public void Evict()
    {
        lock (_gate)
            _isEjected = _health.State != BackendState.Ready;
        Fire(ref _evicted);
    }

    /// <returns>Whether that is another state than before.</returns>
    public bool Become(BackendState state, string? reason = null)
    {
        lock (_gate)
        {
            var changed = _health.State != state;
            var stillOut = state != BackendState.Ready && IsOut;
            if (state == BackendState.Ready)
            {
                _isEjected = false;
                _wasReady = true;
            }
            var before = changed && !stillOut ? _health with { Since = time.GetUtcNow(), SinceTimestamp = time.GetTimestamp() } : _health;
            _health = before with { State = state, Reason = reason };
            return changed;
        }
    }

    // The old source is cancelled only after the new one is in place, so that a new caller waits for the next event.
    private static void Fire(ref CancellationTokenSource source) =>
        _ = Interlocked.Exchange(ref source, new CancellationTokenSource()).CancelAsync();

    public override string ToString() => Address.ToString();
}
