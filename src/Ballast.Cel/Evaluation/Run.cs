using Ballast.Cel.Libraries;

namespace Ballast.Cel.Evaluation;

/// <summary>One evaluation: its variables, and what it has cost so far.</summary>
internal sealed class Run(int slots, ulong costLimit, CancellationToken cancel)
{
    private const int StepsBetweenLooks = 256;
    private int _steps;

    /// <summary>First the variables that were passed, then those of loops.</summary>
    public CelValue[] Slots { get; } = new CelValue[slots];

    public ulong Cost { get; private set; }

    /// <exception cref="CostLimitException">The cost limit was exceeded.</exception>
    public void Charge(ulong units)
    {
        Cost += units;
        if (Cost > costLimit)
            throw new CostLimitException();
        if (++_steps % StepsBetweenLooks == 0)
            cancel.ThrowIfCancellationRequested();
    }

    public CelValue Charge(Overload overload, ReadOnlySpan<CelValue> arguments, CelValue result)
    {
        foreach (var argument in arguments)
            if (argument.Kind is CelKind.String or CelKind.Bytes)
                Effort.Visit(argument);
        Charge(overload.Cost is { } cost ? cost.Actual(arguments, result) : 1);
        return result;
    }
}

/// <summary>Aborts an evaluation immediately: <c>||</c> must not absorb it.</summary>
internal sealed class CostLimitException : Exception;
