using System.Text.Json.Nodes;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Configuration;
using Ballast.ApiServer.Handlers;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Audit;

internal enum AuditStage
{
    RequestReceived,
    ResponseStarted,
    ResponseComplete,
    Panic,
}

/// <summary>An <c>audit.k8s.io/v1</c> Policy. The first rule that matches a request says how it is audited.</summary>
internal sealed record AuditPolicy
{
    public static ConfigurationKind<AuditPolicy> Kind { get; } =
        new("Policy", "audit.k8s.io/v1") { Validate = document => Field.Collect(document, Check) };

    public JsonObject? Metadata { get; init; }
    public IReadOnlyList<AuditRule> Rules { get; init; } = [];
    public IReadOnlyList<string> OmitStages { get; init; } = [];
    public bool OmitManagedFields { get; init; }

    /// <summary>The rule for a request, with the policy's own settings merged in; null if the request is not audited.</summary>
    public AuditRule? RuleFor(UserInfo? user, RequestInfo info) =>
        Rules.FirstOrDefault(rule => rule.Matches(user, info)) is { Level: not nameof(AuditLevel.None) } found
            ? found with
            {
                OmitStages = [.. OmitStages, .. found.OmitStages],
                OmitManagedFields = found.OmitManagedFields ?? OmitManagedFields,
            }
            : null;

    private static void Check(Field policy)
    {
        policy["rules"].Required("a policy needs at least one rule");
        foreach (var stage in policy["rules"].Items.Append(policy).SelectMany(owner => owner["omitStages"].Items))
            if (!Enum.GetNames<AuditStage>().Contains(stage.Text))
                stage.Invalid($"allowed stages are {string.Join(',', Enum.GetNames<AuditStage>())}");
        foreach (var rule in policy["rules"].Items)
        {
            rule["level"].RequiredOneOf(Enum.GetNames<AuditLevel>());
            CheckPaths(rule);
            foreach (var resources in rule["resources"].Items)
            {
                if (resources["group"].Text is not ("" or "*"))
                    resources["group"].DnsSubdomain();
                if (!resources["resourceNames"].IsEmpty && resources["resources"].IsEmpty)
                    resources["resourceNames"].Invalid("using resourceNames requires at least one resource");
            }
        }
    }

    private static void CheckPaths(Field rule)
    {
        var paths = rule["nonResourceURLs"];
        if (!paths.IsEmpty && !(rule["resources"].IsEmpty && rule["namespaces"].IsEmpty))
            paths.Invalid("rules cannot apply to both regular resources and non-resource URLs");
        foreach (var path in paths.Items.Where(path => path.Text != "*"))
        {
            if (!path.Text.StartsWith('/'))
                path.Invalid("non-resource URL rules must begin with a '/' character");
            else if (path.Text[..^1].Contains('*'))
                path.Invalid("non-resource URL wildcards '*' must be the final character of the rule");
        }
    }
}

/// <summary>An empty list matches everything.</summary>
internal sealed record AuditRule(string Level, bool? OmitManagedFields)
{
    public IReadOnlyList<string> Users { get; init; } = [];
    public IReadOnlyList<string> UserGroups { get; init; } = [];
    public IReadOnlyList<string> Verbs { get; init; } = [];
    public IReadOnlyList<GroupResources> Resources { get; init; } = [];
    public IReadOnlyList<string> Namespaces { get; init; } = [];
    public IReadOnlyList<string> NonResourceURLs { get; init; } = [];
    public IReadOnlyList<string> OmitStages { get; init; } = [];

    public bool Matches(UserInfo? user, RequestInfo info)
    {
        if (!Has(Users, user?.Name) || !Has(Verbs, info.Verb) || (UserGroups.Count > 0 && user?.Groups.Any(UserGroups.Contains) != true))
            return false;
        if (Namespaces.Count + Resources.Count > 0)
            return info.IsResourceRequest
                && Has(Namespaces, info.Namespace)
                && (Resources.Count == 0 || Resources.Any(r => r.Matches(info)));
        return NonResourceURLs.Count == 0
            || (
                !info.IsResourceRequest
                && NonResourceURLs.Any(url =>
                    url.EndsWith('*') ? info.Path.StartsWith(url[..^1], StringComparison.Ordinal) : info.Path == url
                )
            );
    }

    private static bool Has(IReadOnlyList<string> list, string? value) => list.Count == 0 || list.Contains(value);

    internal sealed record GroupResources(string Group = "")
    {
        public IReadOnlyList<string> Resources { get; init; } = [];
        public IReadOnlyList<string> ResourceNames { get; init; } = [];

        public bool Matches(RequestInfo info) =>
            (Group == info.Group || Group == "*")
            && Has(ResourceNames, info.Name)
            && (Resources.Count == 0 || Resources.Any(pattern => Covers(pattern, info)));

        private static bool Covers(string pattern, RequestInfo info) =>
            pattern.Split('/') switch
            {
                ["*"] => true,
                [var resource] => resource == info.Resource && info.Subresource.Length == 0,
                ["*", var subresource] => subresource == info.Subresource,
                [var resource, var subresource] => resource == info.Resource && (subresource == "*" || subresource == info.Subresource),
                _ => false,
            };
    }
}
