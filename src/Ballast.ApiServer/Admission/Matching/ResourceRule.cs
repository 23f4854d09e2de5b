using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Admission.Matching;

/// <summary>One of the <c>rules</c> of a webhook, or of the <c>resourceRules</c> of a policy or binding.</summary>
internal sealed class ResourceRule(JsonObject rule)
{
    private readonly string[] _operations = [.. rule.Strings("operations")];
    private readonly string[] _groups = [.. rule.Strings("apiGroups")];
    private readonly string[] _versions = [.. rule.Strings("apiVersions")];
    private readonly string[] _names = [.. rule.Strings("resourceNames")];
    private readonly string _scope = rule.Text("scope");
    private readonly (string Resource, string Subresource)[] _resources =
    [
        .. rule.Strings("resources").Select(r => r.Split('/', 2) is [var resource, var subresource] ? (resource, subresource) : (r, "")),
    ];

    public bool MatchesExactly(AdmissionRequest request) =>
        Has(_groups, request.Version.Group) && Has(_versions, request.Version.Version) && MatchesInSomeVersion(request);

    /// <summary>Another group or version of the same objects that the rule names; null if there is none.</summary>
    public GroupVersion? FindEquivalent(AdmissionRequest request)
    {
        if (!MatchesInSomeVersion(request))
            return null;
        foreach (var group in _groups)
        foreach (var version in _versions)
        {
            var named = new GroupVersion(group == "*" ? request.Version.Group : group, version == "*" ? request.Version.Version : version);
            if (request.IsEquivalent(named))
                return named;
        }
        return null;
    }

    private bool MatchesInSomeVersion(AdmissionRequest request)
    {
        var attributes = request.Attributes;
        if (!Has(_operations, request.Operation) || _scope == (attributes.Definition.Namespaced ? "Cluster" : "Namespaced"))
            return false;
        foreach (var (resource, subresource) in _resources)
            if (Is(resource, attributes.Definition.Resource) && Is(subresource, attributes.Request.Subresource))
                return _names.Length == 0 || _names.Contains(attributes.Name);
        return false;
    }

    private static bool Is(string pattern, string value) => pattern == "*" || pattern == value;

    private static bool Has(string[] patterns, string value) => patterns is ["*"] || patterns.Contains(value);
}
