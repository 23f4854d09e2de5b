using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Authorization;
using Ballast.ApiServer.Groups.AdmissionRegistration;
using Ballast.ApiServer.Registry;
using Ballast.Cel;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Admission.Policies;

/// <summary>
/// Compiles each ValidatingAdmissionPolicy against the schemas of the kinds it matches, and writes what does not fit to
/// <c>status.typeChecking</c>. Every server does this; the first write wins.
/// </summary>
internal sealed class PolicyTypeChecker(WatchedObjects<Policy> policies, IResourceCatalog catalog, TimeProvider time, ILogger log)
{
    private const int MaxKinds = 10;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);
    private static readonly GroupResource Resource = new("admissionregistration.k8s.io", "validatingadmissionpolicies");

    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            var next = policies.Changed;
            foreach (
                var policy in policies.Current.Where(p => p.Document.Generation > (p.Document.Long("status", "observedGeneration") ?? 0))
            )
            {
                try
                {
                    await new AdmissionObjects(catalog).TryUpdateStatusAsync(Resource, Checked(policy), cancel);
                }
                catch (Exception failure) when (!cancel.IsCancellationRequested)
                {
                    log.LogWarning("Unable to write the status of ValidatingAdmissionPolicy {Name}: {Error}", policy.Name, failure.Message);
                    next = Task.Delay(RetryDelay, time, cancel);
                }
            }
            await next.WaitAsync(cancel);
        }
    }

    private JsonObject Checked(Policy policy)
    {
        var warnings = new JsonArray([
            .. Problems(policy)
                .GroupBy(p => p.Field, p => p.Problem)
                .Select(f => new JsonObject { ["fieldRef"] = f.Key, ["warning"] = string.Join('\n', f) }),
        ]);
        var document = policy.Document.DeepClone().AsObject();
        document.ObjectAt("status")["observedGeneration"] = document.Generation;
        document.ObjectAt("status")["typeChecking"] = warnings.Count > 0 ? new JsonObject { ["expressionWarnings"] = warnings } : [];
        return document;
    }

    private IEnumerable<(string Field, string Problem)> Problems(Policy policy) =>
        from kind in KindsOf(policy).Distinct().Take(MaxKinds)
        let compiler = new ExpressionCompiler(policy.Spec, TypeOf(kind), TypeOf(policy.ParamKind))
        from validation in policy.Spec.Objects("validations").Index()
        from name in (string[])["expression", "messageExpression"]
        where validation.Item.Text(name).Length > 0
        let problem = compiler.Validation(validation.Item.Text(name)).Problem
        // The type of the result was checked when the policy was written.
        where problem.StartsWith(ExpressionCompiler.CompilationFailed, StringComparison.Ordinal)
        select ($"spec.validations[{validation.Index}].{name}", $"{kind}: {problem[ExpressionCompiler.CompilationFailed.Length..]}\n");

    /// <summary>Only kinds that a rule names in full: wildcards are not checked.</summary>
    private IEnumerable<GroupVersionKind> KindsOf(Policy policy) =>
        from rule in policy.Spec.Objects("matchConstraints", "resourceRules")
        from definition in catalog.Definitions
        where rule.Strings("apiGroups").Contains(definition.Group) && rule.Strings("resources").Contains(definition.Resource)
        from version in definition.Versions.Select(v => v.Name).Intersect(rule.Strings("apiVersions"))
        select new GroupVersionKind(definition.Group, version, definition.Kind);

    private CelType? TypeOf(GroupVersionKind? kind) =>
        kind is { } named && catalog.FindKind(named) is { } served ? CelType.Of(served.Version.Schema, named.Kind, isResource: true) : null;
}
