using System.Collections.Concurrent;
using System.Diagnostics;
using Ballast.Bench.Load.Measuring;
using Ballast.Bench.Load.Workloads;

namespace Ballast.Bench.Load.LiveNodes;

/// <summary>Latencies of operations that may never end. Leaving those out would make a stalled server look fast.</summary>
internal sealed class Timings
{
    private readonly ConcurrentDictionary<string, long> _pending = new(StringComparer.Ordinal);
    private Latencies _ended = new();

    public void Begin(string name) => _pending[name] = Stopwatch.GetTimestamp();

    public void End(string name)
    {
        if (_pending.TryRemove(name, out var begun))
            Volatile.Read(ref _ended).Record(Stopwatch.GetTimestamp() - begun);
    }

    /// <summary>Of what has ended since the last call, and of what is pending, with its time so far.</summary>
    public Figures Take()
    {
        var latencies = Interlocked.Exchange(ref _ended, new());
        foreach (var (_, begun) in _pending)
            latencies.Record(Stopwatch.GetTimestamp() - begun);
        var p99 = latencies.Percentile(0.99);
        return new()
        {
            Seconds = p99 / 1000,
            P50Milliseconds = latencies.Percentile(0.5),
            P99Milliseconds = p99,
        };
    }
}
