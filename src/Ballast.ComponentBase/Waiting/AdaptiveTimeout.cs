namespace Ballast.ComponentBase.Waiting;

/// <summary>
/// How long a peer may be unresponsive before it is given up. A peer that was given up and came back at once was only slow, so the next
/// verdict waits twice as long. See docs/decisions/0070-slow-is-not-dead.md. Safe for concurrent use.
/// </summary>
public sealed class AdaptiveTimeout(TimeSpan initial, TimeProvider time)
{
    private const int MostTimes = 4;

    private static readonly TimeSpan Memory = TimeSpan.FromMinutes(5);

    private volatile Mistake? _last;

    public TimeSpan Current => initial * Times;

    /// <summary>How many times the initial timeout it is now.</summary>
    public int Times => _last is { } last && time.GetElapsedTime(last.At) < Memory ? last.Times : 1;

    /// <summary>The verdict was wrong if the peer is back so soon that twice the wait would have spared it.</summary>
    /// <param name="givenUpAt">The timestamp of the verdict.</param>
    public void CameBack(long givenUpAt)
    {
        // Verdicts from before the last mistake were too short for the same reason, and count as one.
        var isCountedAlready = _last?.At > givenUpAt;
        if (time.GetElapsedTime(givenUpAt) <= Current && !isCountedAlready)
            _last = new Mistake(Math.Min(2 * Times, MostTimes), time.GetTimestamp());
    }

    private sealed record Mistake(int Times, long At);
}
