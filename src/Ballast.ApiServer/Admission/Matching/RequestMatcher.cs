using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Selectors;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Matching;

/// <summary>Chooses the requests that a webhook, a policy or a binding applies to, by rules and label selectors.</summary>
internal sealed class RequestMatcher
{
    private readonly ResourceRule[] _rules;
    private readonly ResourceRule[] _excluded;
    private readonly bool _hasAllResources;
    private readonly bool _isExact;
    private readonly Lazy<LabelSelector> _namespaces;
    private readonly Lazy<LabelSelector> _objects;

    private RequestMatcher(JsonObject? match, IEnumerable<JsonObject> rules, bool hasAllResources)
    {
        _rules = [.. rules.Select(rule => new ResourceRule(rule))];
        _excluded = [.. match.Objects("excludeResourceRules").Select(rule => new ResourceRule(rule))];
        _hasAllResources = hasAllResources;
        _isExact = match.Text("matchPolicy") == "Exact";
        // An older server may have stored an invalid selector. That must fail the requests that match, not this server.
        _namespaces = new(() => LabelSelector.From(match.Object("namespaceSelector") ?? []));
        _objects = new(() => LabelSelector.From(match.Object("objectSelector") ?? []));
    }

    public static RequestMatcher OfWebhook(JsonObject webhook) => new(webhook, webhook.Objects("rules"), hasAllResources: false);

    /// <param name="match"><c>matchConstraints</c> or <c>matchResources</c>.</param>
    public static RequestMatcher OfResources(JsonObject? match) =>
        new(match, match.Objects("resourceRules"), match.Count("resourceRules") == 0);

    /// <returns>The version in which the request is to be shown; null if it does not match.</returns>
    public async ValueTask<GroupVersion?> MatchAsync(AdmissionRequest request, CancellationToken cancel)
    {
        var version = _hasAllResources ? request.Version : Match(_rules, request);
        if (version is null || Match(_excluded, request) is not null)
            return null;
        if (!_objects.Value.IsEverything && !request.ObjectLabels.Any(_objects.Value.Matches))
            return null;
        return _namespaces.Value.IsEverything || await MatchesNamespaceAsync(request, cancel) ? version : null;
    }

    /// <summary>A namespace is selected by its own labels. Other cluster-scoped objects are always selected.</summary>
    private async ValueTask<bool> MatchesNamespaceAsync(AdmissionRequest request, CancellationToken cancel)
    {
        var attributes = request.Attributes;
        var ns =
            !request.IsForNamespace ? await request.NamespaceAsync(cancel)
            : attributes.Request.Subresource.Length > 0 ? attributes.Old
            : attributes.Document ?? attributes.Old;
        return ns is null || _namespaces.Value.Matches(ns.Labels);
    }

    private GroupVersion? Match(ResourceRule[] rules, AdmissionRequest request)
    {
        GroupVersion? equivalent = null;
        foreach (var rule in rules)
        {
            if (rule.MatchesExactly(request))
                return request.Version;
            if (!_isExact)
                equivalent ??= rule.FindEquivalent(request);
        }
        return equivalent;
    }
}
