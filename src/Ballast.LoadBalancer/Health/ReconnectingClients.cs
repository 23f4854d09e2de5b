namespace Ballast.LoadBalancer.Health;

/// <summary>
/// Holds this node's health checks back while all servers restart. There is then no server to choose, and the checks' TLS handshakes would
/// only queue up with those of every node's clients. So the checks wait until this node's clients have finished their handshakes, and then
/// 8 to 16 times as long as those took. Safe for concurrent use.
/// </summary>
internal sealed class ReconnectingClients(TimeProvider time)
{
    /// <summary>A client that finds no server tries again sooner.</summary>
    private static readonly TimeSpan NextAttempt = TimeSpan.FromSeconds(1);

    /// <summary>Servers that are started together open their ports within this time.</summary>
    private static readonly TimeSpan StartSpread = TimeSpan.FromSeconds(3);

    private readonly long _createdAt = time.GetTimestamp();
    private readonly Lock _gate = new(); // Guards all below.
    private TimeSpan? _firstAccepted;
    private TimeSpan _until;
    private int _handshakes;
    private bool _areAllRestarting;

    /// <summary>The first server is just back. If it stood in for the others now, it would get all clients of all nodes.</summary>
    public bool AwaitOtherServers
    {
        get
        {
            lock (_gate)
                return _areAllRestarting && Now - _firstAccepted < StartSpread;
        }
    }

    /// <summary>From 0 to 1. It is the last digits of this machine's uptime, so that a simulation can repeat it.</summary>
    private double Jitter => _createdAt % 997 / 997.0;

    /// <summary>Since the first connection. A server that hangs meanwhile is left only when its clients' own timers run out.</summary>
    private TimeSpan LongestWait => TimeSpan.FromSeconds(45 + 45 * Jitter);

    private TimeSpan Now => time.GetElapsedTime(_createdAt);

    /// <summary>Whether checks are to wait. It forgets everything while there is no such restart.</summary>
    public bool ShouldDeferChecks(bool areAllRestarting)
    {
        lock (_gate)
        {
            _areAllRestarting = areAllRestarting;
            if (!areAllRestarting)
            {
                _firstAccepted = null;
                _until = default;
            }
            var areClientsBusy = _handshakes > 0 || Now < _until;
            var hasWaitedTooLong = Now - _firstAccepted > LongestWait;
            return areAllRestarting && areClientsBusy && !hasWaitedTooLong;
        }
    }

    public void NoteRefusal()
    {
        lock (_gate)
            _until = _firstAccepted is null ? Now + NextAttempt : _until;
    }

    public void NoteAcceptance()
    {
        lock (_gate)
            _firstAccepted ??= Now;
    }

    /// <param name="answer">The wait for a server's first bytes on a new connection.</param>
    public async ValueTask<T> TimeHandshakeAsync<T>(ValueTask<T> answer)
    {
        var began = Now;
        lock (_gate)
            _handshakes++;
        try
        {
            return await answer;
        }
        finally
        {
            var until = Now + (Now - began) * (8 + 8 * Jitter);
            lock (_gate)
            {
                _until = until > _until ? until : _until;
                _handshakes--;
            }
        }
    }
}
