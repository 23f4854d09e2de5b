using System.Collections.Concurrent;

namespace Ballast.Kubelet.Stats;

/// <summary>Turns counters of processor time into rates, by comparing each with its previous reading. Safe for concurrent use.</summary>
internal sealed class CpuRates
{
    // Over a shorter time, the rate is mostly noise.
    private static readonly TimeSpan ShortestWindow = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, CpuStats> _previous = new();

    /// <summary>The reading with its rate. For a first reading, that is the average since <paramref name="started"/>.</summary>
    public CpuStats Add(string id, DateTime started, CpuStats reading)
    {
        var before = _previous.GetValueOrDefault(id) ?? new(started, 0);
        var window = reading.Time - before.Time;
        if (window.Duration() < ShortestWindow)
            return reading with { UsageNanoCores = before.UsageNanoCores };
        var rate = (reading.UsageCoreNanoSeconds - before.UsageCoreNanoSeconds) / window.TotalSeconds;
        return _previous[id] = reading with { UsageNanoCores = Math.Max(0, (long)rate) };
    }

    public void KeepOnly(IEnumerable<string> ids)
    {
        foreach (var id in _previous.Keys.Except(ids))
            _previous.TryRemove(id, out _);
    }
}
