using Ballast.Etcd;

namespace Ballast.ApiServer.Storage.Caching;

/// <summary>
/// Whether etcd answers a read that needs its quorum. Every host's load balancer asks, and anonymous clients can too, so those who ask
/// within a moment share one read, also while it is under way.
/// </summary>
internal sealed class EtcdProbe(Func<CancellationToken, Task> read, TimeProvider time)
{
    private static readonly TimeSpan Validity = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new(); // Guards the fields below.
    private long? _unansweredSince;
    private long? _answeredAt;
    private Task<string?>? _lastRead;
    private long _lastReadAt;

    /// <summary>How long etcd has left our reads unanswered. Zero if it has answered the last one.</summary>
    public TimeSpan UnavailableFor
    {
        get
        {
            lock (_lock)
                return _unansweredSince is { } since ? time.GetElapsedTime(since) : TimeSpan.Zero;
        }
    }

    /// <summary>Whether etcd has answered within the last two seconds.</summary>
    public bool HasJustAnswered
    {
        get
        {
            lock (_lock)
                return _answeredAt is { } at && time.GetElapsedTime(at) < Timeout;
        }
    }

    /// <summary>Null if etcd answers, and otherwise the reason.</summary>
    public Task<string?> AskAsync(CancellationToken cancel)
    {
        lock (_lock)
        {
            if (_lastRead is null || time.GetElapsedTime(_lastReadAt) >= Validity || HasFailed(_lastRead))
            {
                _unansweredSince ??= time.GetTimestamp();
                _lastReadAt = time.GetTimestamp();
                _lastRead = ReadAsync();
            }
            return _lastRead.WaitAsync(cancel);
        }
    }

    private static bool HasFailed(Task<string?> answer) =>
        answer.IsCompleted && (!answer.IsCompletedSuccessfully || answer.Result is not null);

    private async Task<string?> ReadAsync()
    {
        using var timeout = new CancellationTokenSource(Timeout, time);
        try
        {
            await read(timeout.Token);
            lock (_lock)
            {
                _unansweredSince = null;
                _answeredAt = time.GetTimestamp();
            }
            return null;
        }
        catch (EtcdException e)
        {
            return e.Message;
        }
        catch (OperationCanceledException)
        {
            return "etcd did not answer within 2 s";
        }
    }
}
