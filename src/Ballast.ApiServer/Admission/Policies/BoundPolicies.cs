using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Admission.Expressions;
using Ballast.ApiServer.Admission.Manifests;
using Ballast.ApiServer.Admission.Matching;
using Ballast.ApiServer.Authorization;
using Ballast.ApiServer.Configuration;
using Ballast.ApiServer.Registry;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Configuration;
using Ballast.ComponentBase.Supervision;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Admission.Policies;

/// <summary>A policy and one of its bindings, both of which match a request.</summary>
internal sealed record PolicyMatch(
    Policy Policy,
    PolicyBinding Binding,
    AdmissionRequest Request,
    GroupVersion Version,
    ExpressionInputs Inputs
)
{
    /// <summary>Whether the request goes on if the policy cannot be evaluated.</summary>
    public bool FailsOpen { get; init; }

    /// <summary>Begins an evaluation against the current object.</summary>
    public async ValueTask<Evaluation> BeginEvaluationAsync(JsonObject? parameter, CancellationToken cancel) =>
        new(await Inputs.OfAsync(await Request.InVersionAsync(Version, cancel), cancel), Policy.Compiler, parameter, cancel);

    /// <summary>Upstream words it as Forbidden, whatever the reason is.</summary>
    public StatusException Deny(string why, string reason = "Invalid")
    {
        var message = $"{Policy.Document.Kind} '{Policy.Name}' with binding '{Binding.Name}' denied request: {why}";
        var forbidden = Request.Attributes.Forbid(message);
        forbidden.Details!["causes"] = new JsonArray(new JsonObject { ["message"] = message });
        var code = reason switch
        {
            "Unauthorized" => 401,
            "Forbidden" => 403,
            "RequestEntityTooLarge" => 413,
            _ => 422,
        };
        return StatusException.Denied(code, reason, forbidden.Message, forbidden.Details);
    }
}

/// <summary>The policies of one kind and their bindings: those of the plugin's manifests, and those of the API.</summary>
internal sealed class BoundPolicies
{
    private readonly IResourceCatalog _catalog;
    private readonly IAuthorizer _authorizer;
    private readonly WatchedObjects<Policy> _policies;
    private readonly WatchedObjects<PolicyBinding> _bindings;
    private readonly StaticManifests<Set> _manifests;

    /// <param name="document">The plugin's settings; null for none.</param>
    /// <param name="authorizer">For expressions that ask it.</param>
    /// <exception cref="FormatException">The settings, or a file that they name, cannot be used.</exception>
    public BoundPolicies(
        ResourceDefinition policies,
        ResourceDefinition bindings,
        ConfigurationField? document,
        IResourceCatalog catalog,
        IAuthorizer authorizer,
        ComponentContext context
    )
    {
        var kind = new ConfigurationKind<ManifestSettings>($"{policies.Kind}Configuration", "apiserver.config.k8s.io/v1")
        {
            ValidateRead = read => read.Validate(),
        };
        _catalog = catalog;
        _authorizer = authorizer;
        _policies = new(policies.GroupResource, policy => new(policy));
        _bindings = new(bindings.GroupResource, binding => new(binding))
        {
            Changing = (old, now) => PolicyMetrics.Series.Update(old.Select(b => b.Name), now.Select(b => b.Name), context.Time),
        };
        _manifests = new(
            policies.Kind,
            document is null ? "" : kind.Read(document).StaticManifestsDir,
            [policies, bindings],
            Read,
            context
        );

        Set Read(IReadOnlyList<JsonObject> all) =>
            new(
                [.. all.Where(one => one.Kind == policies.Kind).Select(policy => new Policy(policy))],
                [.. all.Where(one => one.Kind == bindings.Kind).Select(binding => new PolicyBinding(binding))]
            );
    }

    /// <summary>A policy that fails does not refuse <see cref="Heartbeats"/>.</summary>
    public bool HasFailSafe { get; init; }

    public required RestoreExemption Exemption { get; init; }

    public Task RunAsync(TimeProvider time, ILogger log, CancellationToken cancel) =>
        Supervisor.RunAsync(
            [
                stop => _policies.RunAsync(_catalog, time, log, stop),
                stop => _bindings.RunAsync(_catalog, time, log, stop),
                _manifests.RunAsync,
            ],
            cancel
        );

    /// <returns>The manifests' first. Then ordered by the names of the policies, and by those of the bindings.</returns>
    public async ValueTask<PolicyMatch[]> MatchAsync(AdmissionAttributes attributes, CancellationToken cancel)
    {
        if (attributes.Request.SkipsDynamicAdmission || attributes.IsReview)
            return [];
        var manifests = _manifests.Current;
        var bindings = AdmissionRequest.IsPolicyOrBinding(attributes) ? [] : await _bindings.GetAsync(cancel);
        if (bindings.Count > 0 && await Exemption.CoversAsync(attributes, cancel))
            bindings = [];
        if (manifests.Bindings.Count + bindings.Count == 0)
            return [];
        var request = new AdmissionRequest(attributes, _catalog);
        var inputs = new ExpressionInputs(_authorizer);
        var isSpared = HasFailSafe && Heartbeats.Include(attributes);
        var matches = new List<PolicyMatch>();
        foreach (var set in (Set[])[manifests, new(bindings.Count == 0 ? [] : await _policies.GetAsync(cancel), bindings)])
        foreach (var policy in set.Policies)
        {
            if (await policy.Matcher.MatchAsync(request, cancel) is not { } version)
                continue;
            foreach (var binding in set.Bindings)
                if (binding.PolicyName == policy.Name && await binding.Matcher.MatchAsync(request, cancel) is not null)
                    matches.Add(new(policy, binding, request, version, inputs) { FailsOpen = policy.FailsOpen || isSpared });
        }
        return [.. matches];
    }

    /// <summary>A binding finds its policy only in its own set.</summary>
    private sealed record Set(IReadOnlyList<Policy> Policies, IReadOnlyList<PolicyBinding> Bindings);
}
