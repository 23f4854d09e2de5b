using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Selectors;
using Ballast.ApiServer.Admission.Expressions;
using Ballast.ApiServer.Admission.Matching;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;

namespace Ballast.ApiServer.Admission.Policies;

/// <summary>Says where a policy applies, and with which parameters.</summary>
internal sealed class PolicyBinding(JsonObject document)
{
    private readonly JsonObject? _paramRef = document.Object("spec", "paramRef");

    public string Name { get; } = document.Name;

    public string PolicyName { get; } = document.Text("spec", "policyName");

    /// <summary><c>Deny</c>, <c>Warn</c>, <c>Audit</c>.</summary>
    public string[] Actions { get; } = [.. document.Strings("spec", "validationActions")];

    public RequestMatcher Matcher { get; } = RequestMatcher.OfResources(document.Object("spec", "matchResources"));

    /// <returns>The policy is applied once for each. A single null if it has no parameters.</returns>
    /// <exception cref="EvaluationException">The policy or the binding is misconfigured.</exception>
    public async Task<IReadOnlyList<JsonObject?>> ParametersAsync(
        Policy policy,
        string requestNamespace,
        IResourceCatalog catalog,
        CancellationToken cancel
    )
    {
        if (policy.ParamKind is not { } kind)
            return [null];
        var (store, version) = catalog.FindKind(kind)
            ?? throw new EvaluationException($"failed to configure policy: failed to find resource referenced by paramKind: '{kind}'");
        if (_paramRef is null)
            return [null];
        var prefix = (store.Definition.Namespaced, _paramRef.Text("namespace"), requestNamespace) switch
        {
            (false, "", _) => "",
            (false, _, _) => throw Misconfigured("paramRef.namespace must not be provided for a cluster-scoped `paramKind`"),
            (true, "", "") => throw Misconfigured("cannot use namespaced paramRef in policy binding that matches cluster-scoped resources"),
            (true, "", _) => requestNamespace + "/",
            (true, var named, _) => named + "/",
        };
        var found = await FindAsync(store.Objects, prefix, cancel);
        if (found.Count == 0 && _paramRef.Text("parameterNotFoundAction") == "Deny")
            throw Misconfigured("no params found for policy binding with `Deny` parameterNotFoundAction");
        return [.. found.Select(stored => stored.ToDocument()).Select(parameter => version.FromStorage?.Invoke(parameter) ?? parameter)];
    }

    private async Task<IReadOnlyList<StoredObject>> FindAsync(IObjectStore objects, string prefix, CancellationToken cancel)
    {
        try
        {
            if (_paramRef.Text("name") is { Length: > 0 } name)
                return await objects.GetAsync(prefix + name, ReadConsistency.Any, cancel) is { } named ? [named] : [];
            var selector = LabelSelector.From(_paramRef.Object("selector"));
            var query = new ListQuery(prefix) { Consistency = ReadConsistency.Any, Predicate = o => selector.Matches(o.Attributes.Labels) };
            return (await objects.ListAsync(query, cancel)).Objects;
        }
        catch (StorageException failure)
        {
            throw Misconfigured(failure.Message);
        }
    }

    private static EvaluationException Misconfigured(string why) => new($"failed to configure binding: {why}");
}
