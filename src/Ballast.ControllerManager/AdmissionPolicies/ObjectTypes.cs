using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;
using Ballast.Cel;
using Ballast.Client;
using Ballast.Client.Discovery;
using k8s.Models;

namespace Ballast.ControllerManager.AdmissionPolicies;

/// <summary>A kind, and what expressions can see of its objects.</summary>
internal sealed record ObjectType(GroupVersionKind Kind, CelType Type);

/// <summary>Finds the kinds that policies name, custom ones included.</summary>
internal sealed class ObjectTypes(ApiClient client)
{
    /// <summary>The maximum number of kinds that a policy's expressions are checked against.</summary>
    private const int Most = 10;

    /// <summary>A rule is the cross product of its groups, versions and resources, so a short rule can name very many.</summary>
    private const int MostNamed = 100;

    /// <summary>The kinds that the policy is for, as far as it names them: what a <c>*</c> stands for is not looked up.</summary>
    public async Task<IReadOnlyList<ObjectType>> OfAsync(V1ValidatingAdmissionPolicy policy, CancellationToken cancel)
    {
        var kinds = new HashSet<GroupVersionKind>();
        foreach (
            var version in (policy.Spec.MatchConstraints?.ResourceRules ?? [])
                .SelectMany(Named)
                .Take(MostNamed)
                .GroupBy(r => r.GroupVersion)
        )
        {
            var served = await new ResourceDiscovery(client).ResourcesOfAsync(version.Key, cancel);
            foreach (var resource in version.Select(r => r.Resource).Distinct().Order(StringComparer.Ordinal))
            {
                if (kinds.Count < Most && served.FirstOrDefault(s => s.Resource.Resource == resource) is { } found)
                    kinds.Add(version.Key.WithKind(found.Kind));
            }
        }
        var types = new List<ObjectType>();
        foreach (var kind in kinds.OrderBy(k => k.Group, StringComparer.Ordinal).ThenBy(k => k.Version).ThenBy(k => k.Kind))
        {
            if (await FindAsync(kind, cancel) is { } type)
                types.Add(new(kind, type));
        }
        return types;
    }

    /// <summary>Null if the API does not serve the kind.</summary>
    public Task<CelType?> FindAsync(V1ParamKind kind, CancellationToken cancel) =>
        FindAsync(GroupVersion.Parse(kind.ApiVersion).WithKind(kind.Kind), cancel);

    private static IEnumerable<GroupVersionResource> Named(V1NamedRuleWithOperations rule) =>
        IsOpen(rule.ApiGroups) || IsOpen(rule.ApiVersions)
            ? []
            : from @group in rule.ApiGroups
            from version in rule.ApiVersions
            from resource in rule.Resources ?? []
            where !resource.Contains('*', StringComparison.Ordinal) && !resource.Contains('/', StringComparison.Ordinal)
            select new GroupVersionResource(@group, version, resource);

    private static bool IsOpen(IList<string>? names) => names?.Any(n => n.Contains('*', StringComparison.Ordinal)) != false;

    private async Task<CelType?> FindAsync(GroupVersionKind kind, CancellationToken cancel)
    {
        var schema = SchemaCatalog.BuiltIn.Find(kind) ?? await FindCustomAsync(kind, cancel);
        return schema is null ? null : CelType.Of(schema, kind.Kind, isResource: true);
    }

    private async Task<Schema?> FindCustomAsync(GroupVersionKind kind, CancellationToken cancel)
    {
        var document = await client.FindAsync<JsonObject>($"openapi/v3/{ResourceDiscovery.PathOf(kind.GroupVersion)}", cancel);
        var schemas = document?["components"]?["schemas"] as JsonObject ?? [];
        var found = schemas.Select(s => s.Value).OfType<JsonObject>().FirstOrDefault(s => SchemaReader.Read(s).Kinds.Contains(kind));
        return found is null ? null : SchemaReader.ReadCustomResource(found);
    }
}
