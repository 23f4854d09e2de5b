using System.Collections.Concurrent;

namespace Ballast.Drills.Checks;

internal sealed record AcknowledgedRow(string Node, double At, long Id)
{
    public override string ToString() => $"{At, 8:0.00} s  the database on {Node} acknowledged row {Id}";
}

/// <summary>The rows that a database has acknowledged. Thread-safe.</summary>
internal sealed class RowLedger
{
    private const string Guarantee = "no acknowledged row lost";
    private readonly ConcurrentQueue<AcknowledgedRow> _rows = new();
    private long _issued;

    public int Count => _rows.Count;

    public AcknowledgedRow? Last => _rows.LastOrDefault();

    /// <summary>An id is tried only once, because an insert without an answer may have been committed.</summary>
    public long Next() => Interlocked.Increment(ref _issued);

    public void Acknowledge(string node, double at, long id) => _rows.Enqueue(new(node, at, id));

    /// <returns>Null if none is lost.</returns>
    public Breach? Check(IReadOnlySet<long> stored) =>
        _rows.Where(row => !stored.Contains(row.Id)).ToList() is { Count: > 0 } lost
            ? new(
                Guarantee,
                $"{lost.Count} of {Count} rows are missing",
                [.. new[] { lost[0], lost[^1] }.Distinct().Select(row => $"{row}")]
            )
            : null;
}
