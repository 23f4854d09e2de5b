namespace Ballast.ComponentBase.Waiting;

/// <summary>
/// Paces a loop that runs for as long as its process does. Waking up costs more than most rounds, so all such loops of a machine wake
/// together: at the multiples of their period on the monotonic clock. Each machine has another phase, because it booted at another time.
/// </summary>
public static class Ticker
{
    /// <summary>Completes at the next tick, which is at most one period away.</summary>
    /// <param name="phase">Less than the period. The tick comes so much later, for loops that are too many to wake together.</param>
    public static Task NextAsync(TimeSpan period, TimeProvider time, CancellationToken cancel, TimeSpan phase = default)
    {
        // The runtime's timers go by this coarse clock. By a finer one they would be due some milliseconds apart, or just too early.
        var now = time == TimeProvider.System ? Environment.TickCount64 : time.GetTimestamp() / (time.TimestampFrequency / 1000);
        var milliseconds = Math.Max(1, (long)period.TotalMilliseconds);
        var sinceTick = (now + milliseconds - (long)phase.TotalMilliseconds) % milliseconds;
        return Task.Delay(TimeSpan.FromMilliseconds(milliseconds - sinceTick), time, cancel);
    }
}
