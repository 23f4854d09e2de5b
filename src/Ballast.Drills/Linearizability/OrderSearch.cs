using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Ballast.Drills.Linearizability;

internal enum SearchResult
{
    Explained,
    Unexplained,

    /// <summary>The search gave up without a result.</summary>
    Unknown,
}

/// <summary>
/// Looks for an order of operations that explains all answers, and in which none comes before one that had ended when it started. It is the
/// algorithm of Wing and Gong with Lowe's memoization: operations are taken out of the history one after another, each from those that no
/// remaining one precedes. A choice that leads nowhere is undone, and no set of operations that leaves the same object is tried twice.
/// Unanswered operations are tried last: most histories need few of them, and each one doubles the search space.
/// </summary>
internal sealed class OrderSearch
{
    /// <summary>The heads of two lists: of the moments of answered operations, and of the starts of the others.</summary>
    private const int Answered = 0,
        Unanswered = 1;

    /// <summary>The start of an operation, or its end. Operations without an answer have none.</summary>
    private readonly record struct Moment(int Operation, bool IsEnd);

    private readonly IReadOnlyList<Operation> _operations;
    private readonly Moment[] _moments; // in the order of time, behind the two heads

    // The lists hold the operations not yet ordered.
    private readonly int[] _next;
    private readonly int[] _previous;

    // The positions of each operation's start and end; 0 if it has no end.
    private readonly int[] _starts;
    private readonly int[] _ends;

    private OrderSearch(IReadOnlyList<Operation> operations)
    {
        _operations = operations;
        // An operation that starts exactly when another ends may still precede it.
        var moments = operations.SelectMany(MomentsOf).OrderBy(m => m.Time).ThenBy(m => m.Moment.IsEnd).Select(m => m.Moment);
        _moments = [default, default, .. moments];
        _next = new int[_moments.Length];
        _previous = new int[_moments.Length + 1];
        _starts = new int[operations.Count];
        _ends = new int[operations.Count];
        int[] last = [Answered, Unanswered];
        for (var i = 2; i < _moments.Length; i++)
        {
            var (operation, isEnd) = _moments[i];
            (isEnd ? _ends : _starts)[operation] = i;
            ref var before = ref last[ListOf(operation)];
            _next[before] = i;
            _previous[i] = before;
            before = i;
        }
        foreach (var end in last)
            _next[end] = _moments.Length;
    }

    private int ListOf(int operation) => _operations[operation].Answer is null ? Unanswered : Answered;

    private static IEnumerable<(TimeSpan Time, Moment Moment)> MomentsOf(Operation operation, int number)
    {
        yield return (operation.Start, new(number, IsEnd: false));
        if (operation.Answer is not null)
            yield return (operation.End, new(number, IsEnd: true));
    }

    /// <param name="operations">The operations on one object.</param>
    /// <param name="start">The initial state.</param>
    /// <param name="maxSteps">How many steps may be remembered: the bound on memory, and on time.</param>
    public static SearchResult Run(IReadOnlyList<Operation> operations, ObjectState start, int maxSteps) =>
        new OrderSearch(operations).Run(start, maxSteps);

    private SearchResult Run(ObjectState state, int maxSteps)
    {
        // A set of operations is the exclusive or of their numbers, which are random and long enough to tell any two sets apart. With the
        // object it says all about a state: versions and uids of the past are those of the answers in the set.
        var numbers = _operations.Select(_ => BinaryPrimitives.ReadUInt128LittleEndian(RandomNumberGenerator.GetBytes(16))).ToArray();
        var tried = new HashSet<(UInt128 Ordered, bool IsKnown, SeenObject? Object)>();
        var ordered = UInt128.Zero;
        var order = new Stack<(int Operation, ObjectState Before)>();
        var unexplained = _operations.Count(o => o.Answer is not null);
        var at = _next[Answered];
        while (unexplained > 0)
        {
            if (FirstFrom(at) is not { } operation)
            {
                // Something has to be ordered before anything that starts later, and fits nowhere: the last choice was wrong.
                if (order.Count == 0)
                    return SearchResult.Unexplained;
                (operation, state) = order.Pop();
                ordered ^= numbers[operation];
                unexplained += PutBack(operation);
                at = _next[_starts[operation]];
            }
            else if (
                state.After(_operations[operation]) is { } after
                && tried.Add((ordered ^ numbers[operation], after.IsKnown, after.Object))
            )
            {
                if (tried.Count > maxSteps)
                    return SearchResult.Unknown;
                order.Push((operation, state));
                state = after;
                ordered ^= numbers[operation];
                unexplained -= TakeOut(operation);
                at = _next[Answered];
            }
            else
            {
                at = _next[_starts[operation]];
            }
        }
        return SearchResult.Explained;
    }

    /// <summary>The first operation from a place in the lists on that could be next: no other had ended when it started.</summary>
    private int? FirstFrom(int at)
    {
        var end = _next[Answered];
        while (!_moments[end].IsEnd)
            end = _next[end];
        if (at == end)
            at = _next[Unanswered];
        return at < end ? _moments[at].Operation : null;
    }

    /// <returns>How many answers that explains.</returns>
    private int TakeOut(int operation)
    {
        Unlink(_starts[operation]);
        if (_ends[operation] == 0)
            return 0;
        Unlink(_ends[operation]);
        return 1;
    }

    /// <summary>Undoes <see cref="TakeOut"/>, last taken first.</summary>
    private int PutBack(int operation)
    {
        if (_ends[operation] > 0)
            Link(_ends[operation]);
        Link(_starts[operation]);
        return _ends[operation] > 0 ? 1 : 0;
    }

    private void Unlink(int moment)
    {
        _next[_previous[moment]] = _next[moment];
        _previous[_next[moment]] = _previous[moment];
    }

    private void Link(int moment)
    {
        _next[_previous[moment]] = moment;
        _previous[_next[moment]] = moment;
    }
}
