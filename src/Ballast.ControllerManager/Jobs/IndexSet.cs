using System.Globalization;

namespace Ballast.ControllerManager.Jobs;

/// <summary>
/// Completion indexes as a Job's status has them, <c>1,3-5,7</c>: as large as that text, whatever the numbers. Never changes.
/// </summary>
internal sealed class IndexSet
{
    public static readonly IndexSet Empty = new([]);

    private readonly List<(int First, int Last)> _ranges; // in order, with a gap between each two

    private IndexSet(List<(int First, int Last)> ranges)
    {
        _ranges = ranges;
        Count = ranges.Sum(r => r.Last - r.First + 1);
    }

    public int Count { get; }

    /// <param name="text">The text. Anything that is not an index or a range is ignored.</param>
    /// <param name="end">The exclusive upper bound for indexes.</param>
    public static IndexSet Parse(string? text, int end)
    {
        var ranges = new List<(int, int)>();
        foreach (var part in (text ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries))
        {
            var dash = part.IndexOf('-', StringComparison.Ordinal);
            if (
                Number(dash < 0 ? part : part[..dash]) is { } first
                && Number(dash < 0 ? part : part[(dash + 1)..]) is { } last
                && first <= last
                && first < end
            )
            {
                ranges.Add((first, Math.Min(last, end - 1)));
            }
        }
        return From(ranges);
    }

    public IndexSet With(IEnumerable<int> indexes) => From([.. _ranges, .. indexes.Select(i => (i, i))]);

    public IndexSet With(IndexSet others) => From([.. _ranges, .. others._ranges]);

    public bool Contains(int index)
    {
        var low = 0;
        var high = _ranges.Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (_ranges[middle].Last < index)
                low = middle + 1;
            else
                high = middle;
        }
        return low < _ranges.Count && _ranges[low].First <= index;
    }

    /// <summary>How many indexes both have.</summary>
    public int CountIn(IndexSet other)
    {
        var count = 0;
        for (var (i, j) = (0, 0); i < _ranges.Count && j < other._ranges.Count; )
        {
            var mine = _ranges[i];
            var theirs = other._ranges[j];
            count += Math.Max(0, Math.Min(mine.Last, theirs.Last) - Math.Max(mine.First, theirs.First) + 1);
            if (mine.Last < theirs.Last)
                i++;
            else
                j++;
        }
        return count;
    }

    /// <summary>The indexes below <paramref name="end"/> that are not in the set, lowest first.</summary>
    public IEnumerable<int> Missing(int end)
    {
        var next = 0;
        foreach (var (first, last) in _ranges)
        {
            for (; next < first && next < end; next++)
                yield return next;
            if (last >= end - 1)
                yield break;
            next = last + 1;
        }
        for (; next < end; next++)
            yield return next;
    }

    /// <summary>Upstream's form: two neighbours are listed, more are a range.</summary>
    public override string ToString() =>
        string.Join(
            ',',
            _ranges.Select(r =>
                (r.Last - r.First) switch
                {
                    0 => string.Create(CultureInfo.InvariantCulture, $"{r.First}"),
                    1 => string.Create(CultureInfo.InvariantCulture, $"{r.First},{r.Last}"),
                    _ => string.Create(CultureInfo.InvariantCulture, $"{r.First}-{r.Last}"),
                }
            )
        );

    private static IndexSet From(List<(int First, int Last)> ranges)
    {
        ranges.Sort();
        var merged = new List<(int First, int Last)>(ranges.Count);
        foreach (var range in ranges)
        {
            if (merged.Count > 0 && range.First <= (long)merged[^1].Last + 1)
                merged[^1] = (merged[^1].First, Math.Max(merged[^1].Last, range.Last));
            else
                merged.Add(range);
        }
        return merged.Count == 0 ? Empty : new(merged);
    }

    private static int? Number(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
