using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Ballast.ApiMachinery.Objects;

namespace Ballast.ApiMachinery.RegularExpressions;

/// <summary>Compiles regular expressions, and keeps about 16 MB of them.</summary>
public static class Patterns
{
    private const int MaxKeptCost = 4_000_000;
    private const int CostOfException = 10_000;

    private static readonly ConcurrentDictionary<string, Pattern> Kept = new();
    private static int _keptCost;

    /// <param name="text">In RE2's syntax.</param>
    /// <param name="pattern">Null if the text is invalid.</param>
    /// <param name="problem">In upstream's wording.</param>
    /// <exception cref="OperationCanceledException">The pattern is new, and the request has ended.</exception>
    /// <exception cref="StatusException">The pattern is new, and the request has used up its budget for patterns.</exception>
    public static bool TryGet(string text, [NotNullWhen(true)] out Pattern? pattern, out string problem)
    {
        problem = "";
        if (Kept.TryGetValue(text, out pattern))
            return true;
        try
        {
            pattern = Re2.Compile(text);
        }
        catch (FormatException wrong)
        {
            CancellationScope.ChargeRegexSteps(CostOfException);
            problem = $"error parsing regexp: {wrong.Message}";
            return false;
        }
        if (Interlocked.Add(ref _keptCost, pattern.Cost) > MaxKeptCost)
        {
            Kept.Clear();
            _keptCost = pattern.Cost;
        }
        Kept[text] = pattern;
        return true;
    }
}
