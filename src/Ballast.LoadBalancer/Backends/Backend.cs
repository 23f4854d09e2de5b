using System.Diagnostics.CodeAnalysis;

namespace Ballast.LoadBalancer.Backends;

/// <summary>One API server: its health, its place in the list, and the signals its connections listen to. Thread-safe.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The sources have no timer and no parent: nothing is held.")]
public sealed class Backend(BackendAddress address, bool seed, TimeProvider time)
{
    private const long Never = long.MinValue;

    private readonly Lock _gate = new();
    private volatile BackendHealth _health = new(BackendState.Unknown, null, time.GetUtcNow(), 0) { SinceTimestamp = time.GetTimestamp() };
    private CancellationTokenSource _unanswered = new();
    private CancellationTokenSource _evicted = new();
    private volatile object? _unlistedSince;
    private volatile bool _isEjected;
    private volatile bool _wasReady;
    private volatile bool _wasInService = !seed;
    private int _connections;
    private long _heard = Never;
    private long _heartbeat = Never;
    private long _asked = Never;
    private long _givenUp = Never;
    private int _isAwaited;

    public BackendAddress Address { get; } = address;

    /// <summary>Named on the command line: never forgotten, because it may be the last way back to the cluster.</summary>
    public bool Seed { get; } = seed;

    public BackendHealth Health => _health;

    /// <summary>For how long the cluster has had it off its list; null while it is on it.</summary>
    public TimeSpan? UnlistedFor => _unlistedSince is long since ? time.GetElapsedTime(since) : null;

    public bool Listed => _unlistedSince is null;

    /// <summary>At the last check it said that it is shutting down, or had closed its port. Used by its health checks only.</summary>
    internal bool IsShuttingDown { get; set; }

    /// <summary>The timestamp at which its connections were closed because it seemed to have failed; null once it is ready again.</summary>
    internal long? GivenUpAt
    {
        get => Volatile.Read(ref _givenUp) is var at && at == Never ? null : at;
        set => Volatile.Write(ref _givenUp, value ?? Never);
    }

    /// <summary>The timestamp of its last heartbeat; before any, the least there is.</summary>
    internal long LastHeartbeat
    {
        get => Volatile.Read(ref _heartbeat);
        set => Volatile.Write(ref _heartbeat, value);
    }

    internal Lateness Lateness { get; } = new();

    /// <summary>Whether it has ever been ready. If not, it may still be starting.</summary>
    internal bool WasReady => _wasReady;

    /// <summary>Its connections were closed, and it has not been ready since.</summary>
    public bool IsEjected => _isEjected;

    /// <summary>Whether a verdict would move anybody. Pods reach the listed servers directly, so their connections are not known.</summary>
    internal bool MayHaveClients => Connections > 0 || (Listed && !IsEjected);

    /// <summary>It has failed, and pods may still be connected to it, even if it has left the cluster's list.</summary>
    internal bool AwaitsVerdict =>
        _wasInService && !IsEjected && !IsShuttingDown && Health.State is BackendState.NotReady or BackendState.Down;

    /// <summary>The timestamp at which its connections were last closed. Used by its health checks only.</summary>
    internal long EvictedAt { get; set; }

    /// <summary>Connections open or being opened.</summary>
    public int Connections => Volatile.Read(ref _connections);

    /// <summary>Fires when a check goes unanswered: connections still waiting for this server's first byte move to another.</summary>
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

    /// <summary>Records that it answered. True when the state changed.</summary>
    public bool Answered(bool ready, string? reason) => Become(ready ? BackendState.Ready : BackendState.NotReady, reason, failures: 0);

    /// <summary>Records that it did not answer, and redirects waiting clients. True when the state changed.</summary>
    public bool Failed(string reason)
    {
        var changed = Become(BackendState.Down, reason, _health.Failures + 1);
        Fire(ref _unanswered);
        return changed;
    }

    /// <summary>Ends every connection it has now; later ones are not touched.</summary>
    public void Evict()
    {
        lock (_gate)
            _isEjected = _health.State != BackendState.Ready;
        Fire(ref _evicted);
    }

    private bool Become(BackendState state, string? reason, int failures)
    {
        lock (_gate)
        {
            var changed = _health.State != state;
            var stillOut = state != BackendState.Ready && _health.State is BackendState.NotReady or BackendState.Down;
            if (state == BackendState.Ready)
                (_isEjected, _wasReady) = (false, true);
            var before = changed && !stillOut ? _health with { Since = time.GetUtcNow(), SinceTimestamp = time.GetTimestamp() } : _health;
            _health = before with { State = state, Reason = reason, Failures = failures };
            return changed;
        }
    }

    // The old source is cancelled only after the new one is in place, so that a new caller waits for the next event.
    private static void Fire(ref CancellationTokenSource source) =>
        _ = Interlocked.Exchange(ref source, new CancellationTokenSource()).CancelAsync();

    public override string ToString() => Address.ToString();
}
