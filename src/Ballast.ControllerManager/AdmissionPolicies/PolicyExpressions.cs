using Ballast.Cel;
using k8s.Models;

namespace Ballast.ControllerManager.AdmissionPolicies;

/// <summary>Compiles a policy's expressions for each kind that the policy is for. No I/O.</summary>
/// <param name="policy">The policy.</param>
/// <param name="objects">What <c>object</c> may be.</param>
/// <param name="parameters">The type of <c>params</c>; null if there are none.</param>
internal sealed class PolicyExpressions(V1ValidatingAdmissionPolicy policy, IReadOnlyList<ObjectType> objects, CelType? parameters)
{
    private readonly List<(ObjectType Object, CelEnvironment Environment)> _environments =
    [
        .. objects.Select(o => (o, EnvironmentFor(o.Type, parameters, policy.Spec.Variables ?? []))),
    ];

    public IEnumerable<V1ExpressionWarning> Warnings
    {
        get
        {
            foreach (var (index, validation) in (policy.Spec.Validations ?? []).Index())
            {
                if (Problems(validation.Expression) is { } wrong)
                    yield return new() { FieldRef = $"spec.validations[{index}].expression", Warning = wrong };
                if (!string.IsNullOrEmpty(validation.MessageExpression) && Problems(validation.MessageExpression) is { } warning)
                    yield return new() { FieldRef = $"spec.validations[{index}].messageExpression", Warning = warning };
            }
        }
    }

    private string? Problems(string expression)
    {
        var problems = _environments
            .Select(e => (e.Object.Kind, Problem: TryCompile(e.Environment, expression, out _)))
            .Where(p => p.Problem is not null)
            .Select(p => $"{p.Kind.GroupVersion.Group}/{p.Kind.Version}, Kind={p.Kind.Kind}: {p.Problem}\n")
            .ToList();
        return problems.Count == 0 ? null : string.Join('\n', problems);
    }

    private static CelEnvironment EnvironmentFor(CelType type, CelType? parameters, IEnumerable<V1Variable> variables)
    {
        var environment = CelEnvironment
            .Kubernetes.With("object", type)
            .With("oldObject", type)
            .With("request", RequestTypes.Request)
            .With("namespaceObject", RequestTypes.Namespace)
            .With("authorizer", CelAuthorizer.Type)
            .With("authorizer.requestResource", CelAuthorizer.ResourceCheckType);
        if (parameters is not null)
            environment = environment.With("params", parameters);
        var fields = new Dictionary<string, CelType>();
        environment = WithVariables();
        foreach (var variable in variables)
        {
            // An invalid variable has an unknown type, so expressions that use it are not flagged.
            fields[variable.Name] = TryCompile(environment, variable.Expression, out var result) is null ? result! : CelType.Dyn;
            environment = WithVariables();
        }
        return environment;

        CelEnvironment WithVariables() =>
            environment.With("variables", CelType.Object("kubernetes.variables", new Dictionary<string, CelType>(fields)));
    }

    /// <returns>What is wrong; null if nothing is.</returns>
    private static string? TryCompile(CelEnvironment environment, string expression, out CelType? result)
    {
        result = null;
        try
        {
            result = environment.Compile(expression).ResultType;
            return null;
        }
        catch (CelCompilationException e)
        {
            return e.Message;
        }
    }
}
