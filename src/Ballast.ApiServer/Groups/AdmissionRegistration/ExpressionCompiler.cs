using System.Text.Json.Nodes;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;
using Ballast.Cel;
using Prometheus;

namespace Ballast.ApiServer.Groups.AdmissionRegistration;

/// <summary>An expression of a policy or of a match condition.</summary>
/// <param name="Text">As it was written.</param>
/// <param name="Program">Null if it does not compile.</param>
/// <param name="Problem">The compilation error.</param>
internal sealed record AdmissionExpression(string Text, CelProgram? Program, string Problem)
{
    /// <summary>Refuses an expression that does not compile. Whether it may be empty is for the caller to say.</summary>
    public static void Check(Field field, Func<string, AdmissionExpression> compile)
    {
        if (!string.IsNullOrWhiteSpace(field.Text) && compile(field.Text) is { Program: null } wrong)
            field.Invalid(wrong.Problem);
    }
}

/// <summary>
/// Compiles the expressions of one policy or webhook. Says which variables each kind of expression sees, and what it returns.
/// </summary>
internal sealed class ExpressionCompiler
{
    private static readonly CelType Request = RequestType();
    private static readonly CelType Namespace = NamespaceType();

    private readonly CelEnvironment _common;
    private readonly Dictionary<string, CelType> _variableTypes = [];
    private readonly List<(string, AdmissionExpression)> _variables = [];

    /// <param name="spec">The policy's spec; null for a webhook.</param>
    public ExpressionCompiler(JsonObject? spec)
    {
        _common = (spec.Has("mutations") ? CelEnvironment.Mutations : CelEnvironment.Kubernetes)
            .With("object", CelType.Dyn)
            .With("oldObject", CelType.Dyn)
            .With("namespaceObject", Namespace)
            .With("request", Request);
        if (spec.Has("paramKind"))
            _common = _common.With("params", CelType.Dyn);

        // Each variable sees only those before it, so there can be no cycle.
        VariablesType = CelType.Object("kubernetes.variables", _variableTypes);
        foreach (var variable in spec.Objects("variables"))
        {
            var expression = Compile(Everything, variable.Text("expression"));
            _variables.Add((variable.Text("name"), expression));
            _variableTypes.TryAdd(variable.Text("name"), expression.Program?.ResultType ?? CelType.Dyn);
        }
    }

    public CelType VariablesType { get; }

    /// <summary>In the order of the policy. Of two with the same name the first counts.</summary>
    public IReadOnlyList<(string Name, AdmissionExpression Expression)> Variables => _variables;

    private CelEnvironment WithAuthorizer =>
        _common.With("authorizer", CelAuthorizer.Type).With("authorizer.requestResource", CelAuthorizer.ResourceCheckType);

    private CelEnvironment Everything => WithAuthorizer.With("variables", VariablesType);

    public AdmissionExpression MatchCondition(string text) => Compile(WithAuthorizer, text, "bool");

    public AdmissionExpression Validation(string text) => Compile(Everything, text, "bool");

    public AdmissionExpression Message(string text) => Compile(_common.With("variables", VariablesType), text, "string");

    public AdmissionExpression AuditValue(string text) => Compile(Everything, text, "string", "null");

    public AdmissionExpression ApplyConfiguration(string text) => Compile(Everything, text, "Object");

    public AdmissionExpression JsonPatch(string text) => Compile(Everything, text, "list(JSONPatch)", "list(dyn)");

    private static AdmissionExpression Compile(CelEnvironment environment, string text, params string[] resultTypes)
    {
        using var timer = CelMetrics.Compilation.NewTimer();
        ApiMachinery.Objects.CancellationScope.Token.ThrowIfCancellationRequested();
        text = text.Trim();
        try
        {
            var program = environment.Compile(text);
            var wanted = resultTypes is ["string", "null"] ? "one of [string null_type]" : resultTypes.FirstOrDefault();
            return resultTypes.Length == 0 || resultTypes.Contains(program.ResultType.ToString())
                ? new(text, program, "")
                : new(text, null, $"must evaluate to {wanted} but got {program.ResultType}");
        }
        catch (CelCompilationException failure)
        {
            return new(text, null, $"compilation failed: {failure.Message}");
        }
    }

    private static CelType RequestType()
    {
        var strings = CelType.List(CelType.String);
        var kind = Object("GroupVersionKind", ["group", "version", "kind"]);
        var resource = Object("GroupVersionResource", ["group", "version", "resource"]);
        var user = Object("UserInfo", ["username", "uid"], ("groups", strings), ("extra", CelType.Map(CelType.String, strings)));
        return Object(
            "AdmissionRequest",
            ["subResource", "requestSubResource", "name", "namespace", "operation"],
            ("kind", kind),
            ("requestKind", kind),
            ("resource", resource),
            ("requestResource", resource),
            ("userInfo", user),
            ("dryRun", CelType.Bool),
            ("options", CelType.Dyn)
        );
    }

    private static CelType NamespaceType()
    {
        var strings = CelType.List(CelType.String);
        var map = CelType.Map(CelType.String, CelType.String);
        var metadata = Object(
            "NamespaceMetadata",
            ["name", "generateName", "namespace", "uid", "resourceVersion"],
            ("labels", map),
            ("annotations", map),
            ("finalizers", strings),
            ("generation", CelType.Int),
            ("creationTimestamp", CelType.Dyn),
            ("deletionTimestamp", CelType.Dyn),
            ("deletionGracePeriodSeconds", CelType.Int)
        );
        return Object("Namespace", [], ("metadata", metadata), ("spec", CelType.Dyn), ("status", CelType.Dyn));
    }

    private static CelType Object(string name, string[] texts, params (string, CelType)[] others) =>
        CelType.Object($"kubernetes.{name}", texts.Select(text => (text, CelType.String)).Concat(others).ToDictionary());
}
