namespace Ballast.ApiServer.Admission.Webhooks;

/// <summary>Whether one webhook has stopped answering. Safe for concurrent use.</summary>
internal sealed class WebhookOutage(TimeProvider time)
{
    /// <summary>How long it is skipped after a timeout. The waits of several webhooks would add up.</summary>
    private static readonly TimeSpan OutageLasts = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private (long At, string Reason)? _timeout;
    private long? _answered;
    private long? _probed;

    /// <summary>Null unless it is unavailable.</summary>
    public string? Reason
    {
        get
        {
            lock (_lock)
                return _timeout is { } last && time.GetElapsedTime(last.At) < OutageLasts ? last.Reason : null;
        }
    }

    public void Answered()
    {
        lock (_lock)
        {
            _timeout = null;
            _answered = time.GetTimestamp();
        }
    }

    /// <summary>If it has answered another call meanwhile, it hangs only on some objects, and keeps its say on the rest.</summary>
    /// <param name="since">The timestamp from which the call went unanswered.</param>
    public void TimedOut(long since, string reason)
    {
        lock (_lock)
            if (_answered is null || _answered <= since)
                _timeout = (time.GetTimestamp(), reason);
    }

    /// <summary>Whether it is the caller's turn to find out if the webhook is back.</summary>
    public bool TryProbe()
    {
        lock (_lock)
        {
            if (_probed is { } last && time.GetElapsedTime(last) < ProbeInterval)
                return false;
            _probed = time.GetTimestamp();
            return true;
        }
    }
}
