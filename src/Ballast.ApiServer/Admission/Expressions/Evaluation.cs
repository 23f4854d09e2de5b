using System.Text.Json.Nodes;
using Ballast.ApiServer.Groups.AdmissionRegistration;
using Ballast.ApiServer.Registry;
using Ballast.Cel;
using Prometheus;

namespace Ballast.ApiServer.Admission.Expressions;

/// <summary>An expression has no value, or a policy cannot be applied. The <c>failurePolicy</c> decides what follows.</summary>
internal sealed class EvaluationException(string message) : Exception(message);

/// <summary>Evaluates the expressions of one webhook, or of one policy with one parameter, within their cost budgets.</summary>
internal sealed class Evaluation
{
    private const long ExpressionCostLimit = 1_000_000;
    private const long ConditionsBudget = 2_500_000;
    private const long Budget = 10_000_000;

    private readonly Dictionary<string, CelValue> _values;
    private readonly CancellationToken _cancel;
    private long _budget = Budget;

    public Evaluation(
        IReadOnlyDictionary<string, CelValue> inputs,
        ExpressionCompiler? policy,
        JsonObject? parameter,
        CancellationToken cancel
    )
    {
        _cancel = cancel;
        _values = new(inputs) { ["params"] = ExpressionInputs.ValueOf(parameter) };
        if (policy is not null)
            _values["variables"] = CelValue.Of(new Variables(this, policy));
    }

    /// <exception cref="EvaluationException">It does not compile, fails, or costs too much.</exception>
    public async ValueTask<CelValue> EvaluateAsync(AdmissionExpression expression)
    {
        using var timer = CelMetrics.Evaluation.NewTimer();
        while (true)
        {
            try
            {
                var value = Evaluate(expression);
                return value.IsError
                    ? throw new EvaluationException($"expression '{expression.Text}' resulted in error: {value.AsError}")
                    : value;
            }
            catch (DecisionPendingException pending)
            {
                await pending.Decision;
            }
        }
    }

    /// <summary>Whether all match conditions hold. One that is false outweighs those that fail.</summary>
    /// <exception cref="EvaluationException">None is false, and one fails.</exception>
    public async ValueTask<bool> MatchesAsync(IReadOnlyList<AdmissionExpression> conditions)
    {
        _budget = ConditionsBudget;
        EvaluationException? first = null;
        foreach (var condition in conditions)
        {
            try
            {
                if (await EvaluateAsync(condition) == CelValue.False)
                    return false;
            }
            catch (EvaluationException failure)
            {
                first ??= failure;
            }
        }
        RenewBudget();
        return first is null ? true : throw first;
    }

    /// <summary>Conditions, validations and audit annotations have a budget each.</summary>
    public void RenewBudget() => _budget = Budget;

    private CelValue Evaluate(AdmissionExpression expression)
    {
        var program = expression.Program ?? throw new EvaluationException($"compilation error: {expression.Problem}");
        // Variables use each other to any depth.
        if (!System.Runtime.CompilerServices.RuntimeHelpers.TryEnsureSufficientExecutionStack())
            throw new EvaluationException("variables are nested too deeply");
        var result = program.Evaluate(_values, (ulong)Math.Clamp(_budget, 0, ExpressionCostLimit), _cancel);
        _budget -= (long)Math.Min(result.Cost, int.MaxValue);
        return _budget >= 0
            ? result.Value
            : throw new EvaluationException("validation failed due to running out of cost budget, no further validation rules will be run");
    }

    /// <summary>Each is evaluated when it is first used.</summary>
    private sealed class Variables(Evaluation evaluation, ExpressionCompiler policy) : CelObject
    {
        private readonly Dictionary<string, CelValue> _known = [];

        public override CelType Type => policy.VariablesType;

        public override bool TryGet(string field, out CelValue value)
        {
            if (_known.TryGetValue(field, out value))
                return true;
            if (policy.Variables.FirstOrDefault(v => v.Name == field).Expression is not { } expression)
                return false;
            value = evaluation.Evaluate(expression);
            if (value.IsError)
                value = CelValue.Error($"composited variable \"{field}\" fails to evaluate: {value.AsError}");
            _known[field] = value;
            return true;
        }
    }
}
