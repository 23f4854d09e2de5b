namespace Ballast.ApiServer.FlowControl;

/// <summary>The seats that waiting and executing requests wanted during a period, weighted by time.</summary>
internal readonly record struct Demand(int HighWatermark, double Average, double Deviation);

/// <summary>Not thread-safe.</summary>
internal sealed class DemandMeter(TimeProvider time)
{
    private long _changed = time.GetTimestamp();
    private int _seats;
    private (int High, double Seconds, double Sum, double Squares) _period;

    public void Add(int seats)
    {
        var now = time.GetTimestamp();
        var seconds = time.GetElapsedTime(_changed, now).TotalSeconds;
        _period.Seconds += seconds;
        _period.Sum += seconds * _seats;
        _period.Squares += seconds * _seats * _seats;
        _changed = now;
        _seats = _seats + seats;
        _period.High = Math.Max(_period.High, _seats);
    }

    /// <summary>Ends the period, and begins the next.</summary>
    public Demand Take()
    {
        Add(0);
        var (high, seconds, sum, squares) = _period;
        _period = (_seats, 0, 0, 0);
        return seconds == 0
            ? new(high, _seats, 0)
            : new(high, sum / seconds, Math.Sqrt(Math.Max(0, (squares / seconds) - Math.Pow(sum / seconds, 2))));
    }
}
