using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.Cel;

namespace Ballast.ApiServer.Groups.ApiExtensions.Rules;

/// <summary>A rule of <c>x-kubernetes-validations</c>, compiled. One that cannot be used says why.</summary>
internal sealed class ValidationRule
{
    private const string OldSelf = "oldSelf";

    /// <param name="json">The rule as written in the schema.</param>
    /// <param name="schema">The schema of the value that the rule applies to.</param>
    /// <param name="type">The type of that value.</param>
    public ValidationRule(JsonObject json, JsonObject schema, CelType type)
    {
        CancellationScope.Token.ThrowIfCancellationRequested();
        Json = json;
        Text = json.Text("rule").Trim();
        Message = json.Text("message").Trim();
        Reason = json.Text("reason");
        FieldPath = json.Text("fieldPath") is { Length: > 0 } path ? SchemaPath.Find(schema, path)?.FieldPath : null;
        IsOldSelfOptional = json.Bool("optionalOldSelf") == true;
        var environment = CelEnvironment.Kubernetes.With("self", type).With(OldSelf, IsOldSelfOptional ? CelType.Optional(type) : type);
        (Program, Problem) = Compile(environment, json.Text("rule"), CelKind.Bool, "", "cel expression must evaluate to a bool");
        if (Program is not null && json.Text("messageExpression") is { Length: > 0 } message)
            (MessageProgram, MessageProblem) = Compile(
                environment,
                message,
                CelKind.String,
                "messageExpression ",
                "messageExpression must evaluate to a string"
            );
    }

    public JsonObject Json { get; }

    public string Text { get; }

    /// <summary>Empty if it has none.</summary>
    public string Message { get; }

    /// <summary>The failure reason, such as <c>FieldValueInvalid</c> (the default).</summary>
    public string Reason { get; }

    /// <summary>The field below the value that an error names; null for the value itself.</summary>
    public string? FieldPath { get; }

    /// <summary>Whether the rule also applies to new values, with <c>oldSelf</c> as an optional.</summary>
    public bool IsOldSelfOptional { get; }

    public CelProgram? Program { get; }

    /// <summary>Why there is no <see cref="Program"/>.</summary>
    public string Problem { get; }

    /// <summary>Creates the message; null if it is fixed.</summary>
    public CelProgram? MessageProgram { get; }

    /// <summary>Why there is no <see cref="MessageProgram"/> although the rule has an expression for it.</summary>
    public string MessageProblem { get; } = "";

    /// <summary>A transition rule: it compares a value with what it was.</summary>
    public bool UsesOldSelf => Program?.Uses(OldSelf) == true;

    /// <param name="oldSelf">Null if there was none.</param>
    public IReadOnlyDictionary<string, CelValue> Variables(CelValue self, CelValue? oldSelf)
    {
        var variables = new Dictionary<string, CelValue> { ["self"] = self };
        if (IsOldSelfOptional)
            variables[OldSelf] = CelValue.OfOptional(oldSelf);
        else if (oldSelf is { } old)
            variables[OldSelf] = old;
        return variables;
    }

    private static (CelProgram? Program, string Problem) Compile(
        CelEnvironment environment,
        string expression,
        CelKind result,
        string what,
        string wrongResult
    )
    {
        try
        {
            var program = environment.Compile(expression);
            return program.ResultType.Kind == result ? (program, "") : (null, wrongResult);
        }
        catch (CelCompilationException failure)
        {
            return (null, $"{what}compilation failed: {failure.Message}");
        }
    }
}
