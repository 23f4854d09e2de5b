using System.Text.Json.Nodes;
using Ballast.Admin;
using Ballast.ApiMachinery.Objects;
using Ballast.Backups.History;
using Ballast.Client;
using k8s.Autorest;

namespace Ballast.Backups.Undo;

/// <summary>The objects of one API, the past's or the present's. Each list is read once.</summary>
/// <param name="resources">The same for both, so that their objects can be compared.</param>
internal sealed class ClusterState(ApiClient api, IReadOnlyList<ApiResource> resources, CancellationToken cancel)
{
    private readonly Dictionary<(ApiResource, string?), Dictionary<ObjectId, ApiObject>> _lists = [];
    private readonly Dictionary<string, ApiResource> _kinds = resources.ToDictionary(resource => resource.Kind);

    public ApiClient Api => api;

    public async Task<ApiObject?> FindAsync(ObjectId id) =>
        _kinds.TryGetValue(id.Kind, out var resource) ? (await ListAsync(resource, id.Namespace)).GetValueOrDefault(id) : null;

    /// <summary>With what goes when they do: a namespace's content, and a definition's objects.</summary>
    /// <param name="name">Null for all types of the namespace.</param>
    /// <exception cref="ClusterException">There is no such type, or its objects are not restored.</exception>
    public async Task<List<ApiObject>> SelectAsync(ObjectName? name, ObjectSelection selection)
    {
        var ns = selection.Namespace ?? "default";
        var candidates = name is null ? await AllAsync(ns) : [.. (await ListAsync(Named(name), ns)).Values];
        var selected = candidates.FindAll(item =>
            (name?.Name ?? item.Id.Name) == item.Id.Name && selection.Labels.Matches(item.Document.Labels)
        );
        foreach (var parent in selected.ToList())
        {
            if (parent.Kind == "Namespace")
                selected.AddRange(await AllAsync(parent.Id.Name));
            else if (parent.Kind == ApiResource.Definition && resources.FirstOrDefault(r => r.Name == parent.Id.Name) is { } defined)
                selected.AddRange((await ListAsync(defined, null)).Values);
        }
        return selected;
    }

    /// <param name="ns">Null for the whole cluster.</param>
    public async Task<List<ApiObject>> AllAsync(string? ns)
    {
        List<ApiObject> all = [];
        foreach (var resource in resources.Where(resource => resource.IsRestorable && (ns is null || resource.IsNamespaced)))
            all.AddRange((await ListAsync(resource, ns)).Values);
        return all;
    }

    /// <summary>What must exist before it can: its namespace, and its definition if it has one.</summary>
    public async Task<IEnumerable<ApiObject>> ParentsAsync(ApiObject item) =>
        new[]
        {
            await FindAsync(new("Namespace", null, item.Id.Namespace ?? "")),
            await FindAsync(new(ApiResource.Definition, null, item.Resource.Name)),
        }.OfType<ApiObject>();

    /// <summary>Null also if it is going, by itself or with a parent.</summary>
    public async Task<ApiObject?> FindLastingAsync(ObjectId id) =>
        await FindAsync(id) is { } found && !(await ParentsAsync(found)).Append(found).Any(o => o.Document.IsBeingDeleted) ? found : null;

    public ObjectId IdOf(JsonObject owner, ApiObject dependent)
    {
        var kind = ApiResource.KindOf(owner.ApiVersion.Split('/') is [var group, _] ? group : "", owner.Kind);
        return new(kind, _kinds.GetValueOrDefault(kind)?.IsNamespaced == false ? null : dependent.Id.Namespace, $"{owner["name"]}");
    }

    /// <summary>The same API, read anew.</summary>
    public ClusterState Refreshed() => new(api, resources, cancel);

    private ApiResource Named(ObjectName name) =>
        resources.FirstOrDefault(resource => resource.IsCalled(name)) switch
        {
            null => throw new ClusterException($"the cluster has no resource type \"{name with { Name = null }}\", and had none then", 2),
            { IsRestorable: false } found => throw new ClusterException($"a {found.Kind} reports what is so now, and is never restored", 2),
            var found => found,
        };

    private async Task<Dictionary<ObjectId, ApiObject>> ListAsync(ApiResource resource, string? ns)
    {
        ns = resource.IsNamespaced ? ns : null;
        if (_lists.TryGetValue((resource, ns), out var known))
            return known;
        try
        {
            return _lists[(resource, ns)] = (await resource.On(api).ListDocumentsAsync(ns, cancel))
                .Select(resource.Of)
                .ToDictionary(o => o.Id);
        }
        catch (HttpOperationException unserved) when (unserved.IsNotFound)
        {
            return _lists[(resource, ns)] = [];
        }
    }
}
