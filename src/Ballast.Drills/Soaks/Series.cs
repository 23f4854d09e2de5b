using Ballast.Drills.Reports;

namespace Ballast.Drills.Soaks;

/// <summary>
/// The samples of one number. Only those of one life of a process are compared, and not those of its warm-up. They are cut into thirds, and
/// the lowest of each counts: garbage comes and goes, but a leak lifts the floor, and goes on lifting it.
/// </summary>
/// <param name="noise">A rise of this much, or of a twentieth, means nothing.</param>
internal sealed class Series(string unit, long noise)
{
    private const int MostSamples = 240;
    private const int FewestSamples = 6;
    private static readonly TimeSpan WarmUp = TimeSpan.FromMinutes(5);

    private List<(TimeSpan At, long Value)> _samples = [];
    private List<(TimeSpan At, long Value)> _longestBefore = [];
    private string? _life;
    private int _restarts;
    private long _latest;

    internal int Count => _samples.Count + _longestBefore.Count;

    /// <param name="life">Changes when the process is replaced.</param>
    public void Add(TimeSpan at, long value, string life = "")
    {
        if (_life is not null && _life != life)
        {
            _longestBefore = Longest();
            _samples = [];
            _restarts = _restarts + 1;
        }
        _life = life;
        _latest = value;
        _samples.Add((at, value));
        if (_samples.Count > MostSamples)
            Thin();
    }

    public Trend TrendOf(string owner, string resource)
    {
        var life = Longest();
        var warm = life.Where(s => s.At >= life[0].At + WarmUp).ToList();
        var trend = new Trend(owner, resource, unit, Growth.Unknown, _latest, _restarts);
        if (warm.Count < FewestSamples)
            return trend;

        var start = warm[0].At;
        var span = warm[^1].At - warm[0].At;
        var floors = warm.GroupBy(s => Math.Min(2, (int)((s.At - start) / span * 3)), s => s.Value).Select(third => third.Min()).ToList();
        if (floors is not [var first, var middle, var last])
            return trend;
        var rise = last - first;
        // A single step, early or late, is a cache that has filled or a role that has moved.
        var grows = rise > Math.Max(noise, first / 20) && Math.Min(middle - first, last - middle) * 5 >= rise;
        return trend with
        {
            Growth = grows ? Growth.Grows : Growth.Steady,
            From = first,
            To = last,
            PerHour = (long)(rise / (span.TotalHours * 2 / 3)),
            Minutes = (int)span.TotalMinutes,
        };
    }

    private static TimeSpan LengthOf(List<(TimeSpan At, long Value)> life) =>
        life.Count == 0 ? TimeSpan.MinValue : life[^1].At - life[0].At;

    private List<(TimeSpan At, long Value)> Longest() => LengthOf(_samples) >= LengthOf(_longestBefore) ? _samples : _longestBefore;

    /// <summary>Keeps the lowest of each stretch of time.</summary>
    private void Thin()
    {
        var start = _samples[0].At;
        var stretch = LengthOf(_samples) / (MostSamples / 2);
        _samples = [.. _samples.GroupBy(s => (int)((s.At - start) / stretch)).Select(near => (near.First().At, near.Min(s => s.Value)))];
    }
}
