namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>The time of an election, in milliseconds since it began. All durations in this folder are in milliseconds.</summary>
/// <remarks>
/// It stands almost still while this process is stalled. Suppose that the hypervisor pauses all hosts for 5 s. By a real clock, each would
/// wake up, find that it has not heard the holder for 5 s, and take the address. By this clock, 200 ms have passed.
/// </remarks>
public sealed class ElectionClock(TimeProvider time)
{
    /// <summary>A moment so long ago that every timeout has passed.</summary>
    public const long Never = int.MinValue;

    public const int Tick = 100;
    public const int HeartbeatInterval = 2 * Tick;

    /// <summary>After this long, a heartbeat has been missed.</summary>
    public const int Late = 350;

    /// <summary>After this long, three heartbeats have been missed, and their sender counts as gone.</summary>
    public const int Timeout = 700;

    private long _advancedAt = time.GetTimestamp();

    public long Now { get; private set; }

    /// <summary>This tick comes so late that the others may have taken this host for dead.</summary>
    public bool HasHung { get; private set; }

    /// <summary>This tick comes late. The kernel's time has gone on meanwhile.</summary>
    public bool IsBehind { get; private set; }

    public long Since(long moment) => Now - moment;

    /// <summary>Counts whole ticks, so that no decision hangs on a timer's jitter.</summary>
    public void Advance()
    {
        var elapsed = time.GetElapsedTime(_advancedAt).TotalMilliseconds;
        _advancedAt = time.GetTimestamp();
        IsBehind = elapsed >= HeartbeatInterval - Tick / 4;
        HasHung = elapsed >= Timeout;
        Now += IsBehind ? HeartbeatInterval : Tick;
    }
}
