using System.Text.Json;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;
using Ballast.ApiServer.Registry.Validation;
using Ballast.Cel;

namespace Ballast.ApiServer.Authentication;

/// <summary>The expressions of authentication and authorization configurations. Each sees one JSON document, as one variable.</summary>
internal sealed class IdentityExpressions(string variable, CelType type)
{
    private const ulong CostLimit = 1_000_000;

    private readonly CelEnvironment _environment = CelEnvironment.Kubernetes.With(variable, type);

    public static IdentityExpressions Claims => field ??= new("claims", CelType.Map(CelType.String, CelType.Dyn));

    public static IdentityExpressions User => field ??= Typed("user", "authentication", "UserInfo");

    public static IdentityExpressions Request => field ??= Typed("request", "authorization", "SubjectAccessReviewSpec");

    /// <summary>Reports an expression that is missing, does not compile, or is not boolean where required.</summary>
    public void Check(Field expression, bool isCondition)
    {
        try
        {
            if (
                expression.Required()
                && _environment.Compile(expression.Text).ResultType.Kind is not (CelKind.Bool or CelKind.Dyn)
                && isCondition
            )
                expression.Invalid("must evaluate to bool");
        }
        catch (CelCompilationException wrong)
        {
            expression.Invalid($"compilation failed: {wrong.Message}");
        }
    }

    /// <summary>Compiles an expression that has passed <see cref="Check"/>. Its value may be an error.</summary>
    public Func<JsonElement, CelValue> Compile(string expression)
    {
        var program = _environment.Compile(expression);
        return json =>
            program
                .Evaluate(new Dictionary<string, CelValue> { [variable] = CelValue.Of(json, type) }, CostLimit, CancellationScope.Token)
                .Value;
    }

    private static IdentityExpressions Typed(string variable, string group, string name) =>
        new(variable, CelType.Of(SchemaCatalog.BuiltIn[$"io.k8s.api.{group}.v1.{name}"], $"kubernetes.{name}", isResource: false)!);
}
