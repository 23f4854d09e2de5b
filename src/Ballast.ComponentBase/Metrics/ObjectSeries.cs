using Prometheus;

namespace Ballast.ComponentBase.Metrics;

/// <summary>Removes the series whose labels name an object, once that is deleted. One for each kind. Safe for concurrent use.</summary>
public sealed class ObjectSeries
{
    /// <summary>Requests that are under way still count, and a scrape gets the last values.</summary>
    public static readonly TimeSpan KeptFor = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new(); // guards both dictionaries
    private readonly Dictionary<object, Action<IReadOnlySet<string>>> _removals = [];
    private readonly Dictionary<string, long> _deleted = []; // when, by name

    /// <param name="labels">Their values, joined by dots, are the object's name.</param>
    public Counter Of(Counter metric, params string[] labels) => (Counter)Add(metric, labels);

    public Gauge Of(Gauge metric, params string[] labels) => (Gauge)Add(metric, labels);

    public Histogram Of(Histogram metric, params string[] labels) => (Histogram)Add(metric, labels);

    /// <summary>For a cache of series, which has to forget those of these names.</summary>
    public void OnRemoval(object owner, Action<IReadOnlySet<string>> remove)
    {
        lock (_lock)
            _removals[owner] = remove;
    }

    /// <summary>Call it before a new object's series are looked up, or those of a deleted namesake could go right after.</summary>
    public void Update(IEnumerable<string> before, IEnumerable<string> after, TimeProvider time)
    {
        var present = after.ToList();
        var gone = before.Except(present).ToList();
        lock (_lock)
        {
            present.ForEach(name => _deleted.Remove(name));
            gone.ForEach(name => _deleted[name] = time.GetTimestamp());
        }
        if (gone.Count > 0)
            _ = RemoveLaterAsync(time);
    }

    private async Task RemoveLaterAsync(TimeProvider time)
    {
        // A little later, so that one pass over all series serves the many definitions that go with an operator.
        var until = time.GetTimestamp();
        await Task.Delay(KeptFor + TimeSpan.FromSeconds(1), time).ConfigureAwait(false);
        lock (_lock)
        {
            if (!_deleted.Values.Any(deleted => deleted <= until))
                return;
            var due = _deleted.Where(deleted => time.GetElapsedTime(deleted.Value) >= KeptFor).Select(deleted => deleted.Key).ToHashSet();
            foreach (var name in due)
                _deleted.Remove(name);
            foreach (var remove in _removals.Values)
                remove(due);
        }
    }

    private Collector Add<T>(Collector<T> metric, string[] labels)
        where T : ChildBase
    {
        var places = labels.Select(label => Array.IndexOf(metric.LabelNames, label)).ToList();
        if (places.Contains(-1))
            throw new ArgumentException($"{metric.Name} lacks one of them", nameof(labels));
        OnRemoval(metric, names =>
        {
            foreach (
                var values in metric.GetAllLabelValues().Where(values => names.Contains(string.Join('.', places.Select(i => values[i]))))
            )
                metric.RemoveLabelled(values);
        });
        return metric;
    }
}
