namespace Ballast.ApiMachinery.RegularExpressions;

/// <summary>
/// A compiled regular expression that matches as RE2 does. Safe for concurrent use. Every search is charged to the current request, and
/// throws what <see cref="Objects.CancellationScope.ChargeRegexSteps"/> throws.
/// </summary>
public sealed class Pattern
{
    private readonly Instruction[] _program;

    internal Pattern(Instruction[] program, int cost) => (_program, Cost) = (program, cost);

    /// <summary>The steps that compiling took. The pattern holds about four bytes for each.</summary>
    internal int Cost { get; }

    public bool IsMatch(string text) => Search.Find(_program, text, 0, anyMatch: true) is not null;

    /// <summary>The matches from left to right. As in Go, an empty match right after another match does not count.</summary>
    public IEnumerable<string> Matches(string text)
    {
        var from = 0;
        var previousEnd = -1;
        while (from <= text.Length && Search.Find(_program, text, from, anyMatch: false) is var (start, end))
        {
            if (end > previousEnd)
                yield return text[start..end];
            previousEnd = end;
            from = end > start ? end : end + Search.CharacterAt(text, end).Utf16SequenceLength;
        }
    }
}
