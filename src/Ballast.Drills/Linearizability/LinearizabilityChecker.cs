namespace Ballast.Drills.Linearizability;

/// <summary>What is wrong with a history, and the part that shows it.</summary>
internal sealed record Violation(string Reason, IReadOnlyList<Operation> Window)
{
    public override string ToString() =>
        Window.Count == 0 ? Reason : string.Join('\n', [Reason, Operation.Heads, .. Window.Select(o => $"{o}")]);
}

/// <summary>
/// Checks that an object's history is linearizable: each operation appears to take effect atomically between its request and its response.
/// </summary>
internal static class LinearizabilityChecker
{
    private const int MaxSteps = 1_000_000;

    /// <param name="history">All operations on one object, which did not exist before.</param>
    /// <param name="maxSteps">How many steps the search may remember. A history that it gives up on is a violation, too.</param>
    /// <returns>Null if an order explains every answer.</returns>
    public static Violation? Check(IEnumerable<Operation> history, int maxSteps = MaxSteps)
    {
        Operation[] operations = [.. history.Where(o => o.TellsSomething).OrderBy(o => o.Start)];
        return OrderSearch.Run(operations, ObjectState.Absent, maxSteps) switch
        {
            SearchResult.Explained => null,
            SearchResult.Unexplained => new("No order of these operations explains their answers:", Smallest(operations, maxSteps)),
            _ => new($"The search for an order of {operations.Length} operations was given up after {maxSteps} steps", []),
        };
    }

    /// <summary>
    /// Minimizes a violation: ends at the first impossible response, starts as late as possible, and drops irrelevant operations.
    /// </summary>
    private static IReadOnlyList<Operation> Smallest(Operation[] operations, int maxSteps)
    {
        TimeSpan[] ends = [.. operations.Where(o => o.Answer is not null).Select(o => o.End).Order()];
        var last = First(ends.Length, i => IsUnexplained(Until(operations, ends[i]), ObjectState.Absent));
        var window = Until(operations, ends[last]);
        var start = ObjectState.Absent;
        if (IsUnexplained(window, ObjectState.Anything))
        {
            start = ObjectState.Anything;
            var first = First(ends.Length, i => !IsUnexplained(Since(window, ends[i]), start)) - 1;
            window = Since(window, ends[first]);
        }
        // Reads and rejections change nothing, so a violation that remains without one also exists with it.
        foreach (var idle in window.Where(ChangesNothing).ToArray())
        {
            Operation[] rest = [.. window.Where(o => !ReferenceEquals(o, idle))];
            if (IsUnexplained(rest, start))
                window = rest;
        }
        return window;

        bool IsUnexplained(Operation[] part, ObjectState before) => OrderSearch.Run(part, before, maxSteps) == SearchResult.Unexplained;
    }

    private static bool ChangesNothing(Operation operation) =>
        operation.Answer is { Code: >= 400 } || (operation.Answer is not null && operation.Request.Verb == ObjectVerb.Get);

    /// <summary>The history as known at a given time, without later responses.</summary>
    private static Operation[] Until(Operation[] operations, TimeSpan end) =>
        [.. operations.Where(o => o.Start <= end).Select(o => o.End > end ? o with { Answer = null } : o).Where(o => o.TellsSomething)];

    /// <summary>The history without operations that completed before a given time.</summary>
    private static Operation[] Since(Operation[] operations, TimeSpan start) =>
        [.. operations.Where(o => o.Answer is null || o.End >= start)];

    /// <summary>The first index at which a monotonic predicate holds; <paramref name="count"/> if it never does.</summary>
    private static int First(int count, Func<int, bool> has)
    {
        var low = 0;
        while (low < count)
        {
            var middle = (low + count) / 2;
            if (has(middle))
                count = middle;
            else
                low = middle + 1;
        }
        return low;
    }
}
