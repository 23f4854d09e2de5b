namespace Ballast.ComponentBase.VirtualAddresses.Elections;

/// <summary>
/// Milliseconds in which an election has run. A stall counts as one heartbeat's time: whatever held this host up may have held up the
/// others too, and it has asked them nothing meanwhile.
/// </summary>
internal sealed class ElectionClock(TimeProvider time)
{
    public const long Never = int.MinValue;
    public const int Tick = 100;
    public const int Beat = 2 * Tick;

    /// <summary>After this long, a heartbeat has been missed.</summary>
    public const int Late = 350;

    /// <summary>After this long, three have.</summary>
    public const int Silence = 700;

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
        var away = time.GetElapsedTime(_advancedAt).TotalMilliseconds;
        _advancedAt = time.GetTimestamp();
        (IsBehind, HasHung) = (away >= Beat - Tick / 4, away >= Silence);
        Now += IsBehind ? Beat : Tick;
    }
}
