namespace Ballast.ApiMachinery.Objects;

/// <summary>
/// The request's token for synchronous code, so that nobody keeps the processor busy by sending large bodies and leaving. Code that walks a
/// document calls <see cref="ThrowIfCanceled"/> for each value; <c>Schema.Field</c> and <c>FieldPath</c> call it for the walks that use
/// them. It is ambient because a walk cannot forget it then. Whatever awaits takes the token as a parameter.
/// </summary>
public static class CancellationScope
{
    // Takes under a millisecond, yet makes the cost of cancellation checks negligible.
    private const int StepsBetweenLooks = 1024;

    // About a second. An ordinary pattern takes five to ten steps for each character of a text.
    private const long MaxPatternSteps = 50_000_000;

    private static readonly AsyncLocal<Scope?> Current = new();

    [ThreadStatic]
    private static int _steps;

    /// <summary>All work that the caller starts from here on ends with <paramref name="cancel"/>, until the result is disposed.</summary>
    public static IDisposable Begin(CancellationToken cancel) => Current.Value = new Scope(cancel);

    /// <summary>For work that checks for cancellation itself.</summary>
    public static CancellationToken Token => Current.Value?.Cancel ?? CancellationToken.None;

    /// <summary>Looks at the token on every 1024th call.</summary>
    /// <exception cref="OperationCanceledException">The work was cancelled.</exception>
    public static void ThrowIfCanceled()
    {
        if (++_steps % StepsBetweenLooks == 0)
            Current.Value?.Cancel.ThrowIfCancellationRequested();
    }

    /// <summary>
    /// Charges the compiling or matching of a regular expression. The request has one budget for all of them, because CEL's costs go by the
    /// length of a pattern, which says little about the work, and a schema's <c>pattern</c> has no cost at all.
    /// </summary>
    /// <exception cref="OperationCanceledException">The work was cancelled.</exception>
    /// <exception cref="StatusException">RequestEntityTooLarge: the budget is used up.</exception>
    public static void ChargeRegexSteps(int steps) => Current.Value?.ChargeRegexSteps(steps);

    // Anything that a request starts and that outlives it (a connection, a timer) still has its scope, which then limits nothing.
    private sealed class Scope(CancellationToken cancel) : IDisposable
    {
        private long _patternStepsLeft = MaxPatternSteps;

        public CancellationToken Cancel { get; private set; } = cancel;

        public void ChargeRegexSteps(int steps)
        {
            Cancel.ThrowIfCancellationRequested();
            if (Interlocked.Add(ref _patternStepsLeft, -steps) < 0)
                throw StatusException.RequestEntityTooLarge(
                    $"Request entity too large: its regular expressions take more than {MaxPatternSteps} steps; "
                        + "use fewer or simpler patterns, or shorter strings"
                );
        }

        public void Dispose() => (Cancel, _patternStepsLeft) = (CancellationToken.None, long.MaxValue);
    }
}
