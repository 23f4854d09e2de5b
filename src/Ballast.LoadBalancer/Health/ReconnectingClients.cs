namespace Ballast.LoadBalancer.Health;

/// <summary>
/// When all servers restart, a check has no choice to make, and its handshake would queue with those of every node's clients. So it waits
/// for this node's, and then some times as long as they took. Safe for concurrent use.
/// </summary>
internal sealed class ReconnectingClients(TimeProvider time)
{
    /// <summary>A client that finds no server tries again sooner.</summary>
    private static readonly TimeSpan NextAttempt = TimeSpan.FromSeconds(1);

    /// <summary>Since the first connection. Only a check gets clients away from a server that hangs in their handshake.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(30);

    private readonly long _createdAt = time.GetTimestamp();
    private readonly Lock _gate = new(); // Guards all below.
    private TimeSpan? _firstAccepted;
    private TimeSpan _until;
    private int _handshakes;

    private TimeSpan Now => time.GetElapsedTime(_createdAt);

    /// <summary>Whether checks are to wait. It forgets everything while there is no such restart.</summary>
    public bool GoFirst(bool areAllRestarting)
    {
        lock (_gate)
        {
            if (!areAllRestarting)
                (_firstAccepted, _until) = (null, default);
            return areAllRestarting && (_handshakes > 0 || Now < _until) && !(Now - _firstAccepted > LongestWait);
        }
    }

    public void NoteRefusal()
    {
        lock (_gate)
            _until = _firstAccepted is null ? Now + NextAttempt : _until;
    }

    /// <param name="answer">The wait for a server's first bytes on a new connection.</param>
    public async ValueTask<T> TimeHandshakeAsync<T>(ValueTask<T> answer)
    {
        var began = Now;
        lock (_gate)
            (_firstAccepted, _handshakes) = (_firstAccepted ?? began, _handshakes + 1);
        try
        {
            return await answer;
        }
        finally
        {
            // The last digits of this machine's uptime are the jitter, so that a simulation can repeat it.
            var until = Now + (Now - began) * (3 + _createdAt % 997 / 200.0);
            lock (_gate)
                (_until, _handshakes) = (until > _until ? until : _until, _handshakes - 1);
        }
    }
}
