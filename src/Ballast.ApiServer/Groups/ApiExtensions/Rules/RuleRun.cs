using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Registry;
using Ballast.Cel;
using Prometheus;

namespace Ballast.ApiServer.Groups.ApiExtensions.Rules;

/// <summary>
/// Validates an object against its rules, with upstream's cost budget and messages. Values that an update leaves unchanged are ratcheted.
/// </summary>
internal sealed class RuleRun
{
    private const ulong MaxCostOfExpression = 1_000_000;
    private const ulong MaxCost = 10_000_000;
    private const int MaxMessage = 5 * 1024;
    private const string OutOfBudget = "failed due to running out of cost budget, no further validation rules will be run";

    private readonly FieldErrors _errors;
    private readonly CancellationToken _cancel = CancellationScope.Token;
    private ulong _left = MaxCost;
    private bool _isOver;

    private RuleRun(FieldErrors errors) => _errors = errors;

    /// <param name="rules">The value's rules.</param>
    /// <param name="value">A custom resource, or a part of one.</param>
    /// <param name="old">The old value; null if it is new.</param>
    /// <param name="path">The value's path.</param>
    public static IReadOnlyList<FieldError> Validate(RuleTree rules, JsonNode value, JsonNode? old, FieldPath path)
    {
        using var timer = CelMetrics.Evaluation.NewTimer();
        using var now = Read(value);
        using var before = old is null ? null : Read(old);
        return FieldErrors.Collect(errors => new RuleRun(errors).Check(rules, new(now.RootElement, before?.RootElement, path)));
    }

    private static JsonDocument Read(JsonNode value) => JsonDocument.Parse(Documents.Encode(value), JsonText.Stored);

    private void Check(RuleTree tree, Place place)
    {
        if (place.Value.ValueKind != JsonValueKind.Null)
            CheckRules(tree, place);
        if (place.Value.ValueKind == JsonValueKind.Object && (tree.Values is not null || tree.Properties.Count > 0))
            CheckFields(tree, place);
        else if (place.Value.ValueKind == JsonValueKind.Array && tree.Items is { } items)
            foreach (var item in place.Items(tree.Schema).TakeWhile(_ => !_isOver))
                Check(items, item);
    }

    private void CheckFields(RuleTree tree, Place place)
    {
        foreach (var field in place.Value.EnumerateObject().TakeWhile(_ => !_isOver))
        {
            if (tree.Properties.TryGetValue(field.Name, out var property))
                Check(property, place.Field(field, isKey: false));
            else if (tree.Values is { } values)
                Check(values, place.Field(field, isKey: true));
        }
    }

    private void CheckRules(RuleTree tree, Place place)
    {
        if (tree.Rules.Count == 0 || tree.Type is not { } type)
            return;
        var self = CelValue.Of(place.Value, type);
        CelValue? oldSelf = place.Before is { } before ? CelValue.Of(before, type) : null;
        foreach (var rule in tree.Rules.TakeWhile(_ => !_isOver))
        {
            if (!rule.UsesOldSelf || rule.IsOldSelfOptional || oldSelf is not null)
                CheckRule(rule, rule.Variables(self, oldSelf), place, tree.Schema.Type);
        }
    }

    private void CheckRule(ValidationRule rule, IReadOnlyDictionary<string, CelValue> variables, Place place, string type)
    {
        if (rule.Program is not { } program)
        {
            Refuse($"rule compile error: {rule.Problem}");
            return;
        }
        var name = rule.Message.Length > 0 ? rule.Message : rule.Text;
        var result = program.Evaluate(variables, MaxCostOfExpression, _cancel);
        if (!Pay(result))
            Refuse($"validation {OutOfBudget}");
        else if (result.IsOverLimit)
        {
            _isOver = true;
            Refuse($"'{result.Value.AsError}': no further validation rules will be run due to call cost exceeds limit for rule: {name}");
        }
        else if (result.Value.IsError)
            Refuse(
                result.Value.AsError.StartsWith("no such overload", StringComparison.Ordinal)
                    ? $"'{result.Value.AsError}': call arguments did not match a supported operator, function or macro signature for rule: {name}"
                    : $"{result.Value.AsError} evaluating rule: {name}"
            );
        else if (result.Value != CelValue.True)
            _errors.Add(Failure(rule, variables, place, type) with { IsTolerated = !rule.UsesOldSelf && place.IsUnchanged });

        void Refuse(string detail) => _errors.Add(FieldError.Invalid(Named(place.Path), type, detail));
    }

    private FieldError Failure(ValidationRule rule, IReadOnlyDictionary<string, CelValue> variables, Place place, string type)
    {
        var path = rule.FieldPath is { } field ? place.Path.Child(field) : Named(place.Path);
        var detail = rule.MessageProgram is { } program ? Message(rule, program, variables) : null;
        if (_isOver)
            return FieldError.Invalid(path, type, detail!);
        detail ??= rule.Message.Length > 0 ? rule.Message : $"failed rule: {rule.Text}";
        // A whole object or list would say less than the message.
        var value = place.Value.ValueKind is JsonValueKind.Object or JsonValueKind.Array ? null : JsonValue.Create(place.Value);
        return rule.Reason switch
        {
            "FieldValueForbidden" => FieldError.Forbidden(path, detail),
            "FieldValueRequired" => FieldError.Required(path, detail),
            "FieldValueDuplicate" => value is null
                ? new(FieldErrorType.Duplicate, path.ToString(), "Duplicate value")
                : FieldError.Duplicate(path, value),
            _ => value is null ? FieldError.Invalid(path, detail) : FieldError.Invalid(path, value, detail),
        };
    }

    /// <summary>Null if the expression yields no message, in which case the rule's static message is used.</summary>
    private string? Message(ValidationRule rule, CelProgram program, IReadOnlyDictionary<string, CelValue> variables)
    {
        var result = program.Evaluate(variables, MaxCostOfExpression, _cancel);
        if (!Pay(result))
            return $"messageExpression evaluation {OutOfBudget}";
        if (result.IsOverLimit)
        {
            _isOver = true;
            return "no further validation rules will be run due to call cost exceeds limit for messageExpression: "
                + $"\"{rule.Json.Text("messageExpression")}\"";
        }
        if (result.Value.Kind != CelKind.String)
            return null;
        var message = result.Value.AsString.Trim();
        return message.Length == 0 || message.Contains('\n', StringComparison.Ordinal) || Encoding.UTF8.GetByteCount(message) > MaxMessage
            ? null
            : message;
    }

    private bool Pay(CelResult result)
    {
        if (result.Cost > _left)
        {
            _isOver = true;
            return false;
        }
        _left -= result.Cost;
        return true;
    }

    /// <summary>Upstream's name for the object itself.</summary>
    private static FieldPath Named(FieldPath path) => path == FieldPath.Root ? FieldPath.Of("<nil>") : path;
}
