using Ballast.Cel.Costs;
using Ballast.Cel.Evaluation;
using Ballast.Cel.Syntax;

namespace Ballast.Cel;

/// <summary>A compiled expression. Any number of evaluations may run at the same time.</summary>
public sealed class CelProgram
{
    private readonly Node _root;
    private readonly IReadOnlyList<(int Slot, string Name)> _variables;
    private readonly int _slots;
    private readonly Lazy<CelEstimate> _estimate;

    internal CelProgram(CelEnvironment environment, Expression expression)
    {
        var planner = new Planner(environment);
        _root = planner.Plan(expression);
        _variables = planner.Variables;
        _slots = planner.Slots;
        ResultType = expression.Type!;
        _estimate = new(() => new CostEstimator().Cost(expression));
    }

    public CelType ResultType { get; }

    /// <summary>The estimated cost of an evaluation, based on the size bounds of the variables' types.</summary>
    public CelEstimate EstimatedCost => _estimate.Value;

    public bool Uses(string variable) => _variables.Any(v => v.Name == variable);

    /// <param name="variables">The declared variables. A missing one is an error only if the expression needs it.</param>
    /// <param name="costLimit">An evaluation that costs more is aborted.</param>
    /// <param name="cancel">Ends the evaluation early.</param>
    /// <exception cref="OperationCanceledException">The evaluation was cancelled.</exception>
    public CelResult Evaluate(IReadOnlyDictionary<string, CelValue> variables, ulong costLimit, CancellationToken cancel)
    {
        var run = new Run(_slots, costLimit, cancel);
        foreach (var (slot, name) in _variables)
            run.Slots[slot] = variables.TryGetValue(name, out var value) ? value : CelValue.Error($"no such attribute(s): {name}");
        using var effort = new Effort(costLimit);
        try
        {
            return new(_root.Evaluate(run), run.Cost, IsOverLimit: false);
        }
        catch (CostLimitException)
        {
            return new(CelValue.Error("operation cancelled: actual cost limit exceeded"), run.Cost, IsOverLimit: true);
        }
    }
}

/// <param name="Value">May be an error.</param>
/// <param name="Cost">The actual cost of the evaluation.</param>
/// <param name="IsOverLimit">Whether it was aborted for exceeding the cost limit.</param>
public readonly record struct CelResult(CelValue Value, ulong Cost, bool IsOverLimit);
