using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Ballast.Cel.Evaluation;

/// <summary>
/// Limits the work inside calls, which their cost does not. That is charged afterwards, and goes by the top of a value: sixty cheap steps
/// make a list with 2^60 leaves, and <c>==</c> on it costs one unit. Outside an evaluation nothing is limited.
/// </summary>
internal sealed class Effort : IDisposable
{
    // An evaluation may visit this many values for each unit of its cost limit.
    private const int StepsPerUnit = 5;
    private const long LeastUnits = 1_000_000;

    private const int ScannedPerStep = 256;
    private const int ComparedPerStep = 1024;
    private const int WrittenPerStep = 4;

    // An evaluation stays on its thread.
    [ThreadStatic]
    private static Effort? _current;

    private readonly Effort? _outer = _current;
    private long _left;

    /// <summary>Applies to this thread until it is disposed.</summary>
    public Effort(ulong costLimit)
    {
        _left = Math.Clamp(long.CreateSaturating(costLimit), LeastUnits, long.MaxValue / StepsPerUnit) * StepsPerUnit;
        _current = this;
    }

    /// <exception cref="CostLimitException">The evaluation has done too much, or a value is nested too deeply. Also below.</exception>
    public static void Spend(long steps)
    {
        if (_current is { } effort && ((effort._left -= steps) < 0 || !RuntimeHelpers.TryEnsureSufficientExecutionStack()))
            throw new CostLimitException();
    }

    /// <summary>For reading a value, but not its elements.</summary>
    public static CelValue Visit(CelValue value)
    {
        var length = value.Kind switch
        {
            CelKind.String => value.AsString.Length,
            CelKind.Bytes => value.AsBytes.Length,
            _ => 0,
        };
        Spend(1 + (length / ScannedPerStep));
        return value;
    }

    /// <summary>At worst, nearly all of the part is compared at each position.</summary>
    public static void Search(string text, string part) => Spend(Math.Max(0L, text.Length - part.Length) * part.Length / ComparedPerStep);

    [return: NotNullIfNotNull(nameof(text))]
    public static string? Written(string? text)
    {
        Spend((text?.Length ?? 0) / WrittenPerStep);
        return text;
    }

    public void Dispose() => _current = _outer;
}
