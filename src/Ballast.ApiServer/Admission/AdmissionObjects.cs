using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Authentication;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Ballast.ComponentBase;

namespace Ballast.ApiServer.Admission;

/// <summary>How plugins reach other objects: from the cache, and from etcd if the cache does not have them (yet).</summary>
public sealed class AdmissionObjects(IResourceCatalog catalog)
{
    private static readonly GroupResource Namespaces = new("", "namespaces");

    public KubernetesVersion Version => catalog.Version;

    /// <summary>Null where there is none.</summary>
    public async ValueTask<JsonObject?> FindAsync(GroupResource resource, string ns, string name, CancellationToken cancel) =>
        (await FindStoredAsync(resource, ns, name, cancel))?.ToDocument();

    /// <exception cref="StatusException">NotFound.</exception>
    public async ValueTask<StoredObject> NamespaceAsync(string name, CancellationToken cancel) =>
        await FindStoredAsync(Namespaces, "", name, cancel) ?? throw StatusException.NotFound(Namespaces, name);

    /// <summary>The objects of a namespace as the cache has them, not parsed yet.</summary>
    public async ValueTask<IReadOnlyList<StoredObject>> ListStoredAsync(GroupResource resource, string ns, CancellationToken cancel) =>
        (await Store(resource).Objects.ListAsync(new ListQuery(ns + "/") { Consistency = ReadConsistency.Any }, cancel)).Objects;

    /// <summary>Null if the kind is not served.</summary>
    public ResourceDefinition? ResourceOf(GroupKind kind) =>
        catalog.Definitions.FirstOrDefault(d => d.Kind == kind.Kind && d.Group == kind.Group);

    /// <summary>The object, not parsed yet; null if there is none.</summary>
    public async ValueTask<StoredObject?> FindStoredAsync(GroupResource resource, string ns, string name, CancellationToken cancel)
    {
        var objects = Store(resource).Objects;
        var key = ns.Length == 0 ? name : $"{ns}/{name}";
        return await objects.FindAsync(key, cancel);
    }

    /// <summary>A consistent read; null if there is none.</summary>
    public async ValueTask<JsonObject?> FindNewestAsync(GroupResource resource, string ns, string name, CancellationToken cancel) =>
        (
            await Store(resource).Objects.GetAsync(ns.Length == 0 ? name : $"{ns}/{name}", ReadConsistency.Linearizable, cancel)
        )?.ToDocument();

    /// <summary>Lists all objects, or those of a namespace. At least as fresh as the cache.</summary>
    public async ValueTask<IReadOnlyList<JsonObject>> ListAsync(
        GroupResource resource,
        string ns,
        CancellationToken cancel,
        ReadConsistency consistency = ReadConsistency.Any
    )
    {
        var list = await Store(resource)
            .Objects.ListAsync(new ListQuery(ns.Length == 0 ? "" : ns + "/") { Consistency = consistency }, cancel);
        return [.. list.Objects.Select(o => o.ToDocument())];
    }

    /// <summary>Writes an object's status.</summary>
    /// <returns>False if the object changed since it was read: nothing was written.</returns>
    public async Task<bool> TryUpdateStatusAsync(GroupResource resource, JsonObject document, CancellationToken cancel) =>
        await UpdateStatusAsync(resource, document, dryRun: false, cancel) is not null;

    /// <summary>Takes an object's new status through validation and admission, for another write to commit.</summary>
    /// <returns>Null if the object changed since it was read.</returns>
    public async Task<WriteCondition?> TryPrepareStatusAsync(GroupResource resource, JsonObject document, CancellationToken cancel) =>
        await UpdateStatusAsync(resource, document, dryRun: true, cancel) is { } prepared
            ? new WriteCondition(
                $"{Store(resource).Definition.StoragePrefix}/{prepared.Key}",
                prepared.Version,
                new(resource, StoredUpdates.Encode(prepared.ToDocument()))
            )
            : null;

    private async Task<StoredObject?> UpdateStatusAsync(GroupResource resource, JsonObject document, bool dryRun, CancellationToken cancel)
    {
        var request = new ResourceRequest(UserInfo.ApiServer, document.Namespace, document.Name)
        {
            Subresource = "status",
            DryRun = dryRun,
            FieldManager = "kube-apiserver",
            ApiVersion = document.ApiVersion,
        };
        try
        {
            var (updated, _) = await Store(resource)
                .UpdateAsync(
                    request,
                    current =>
                        current?.ResourceVersion == document.ResourceVersion
                            ? document.DeepClone().AsObject()
                            : throw StatusException.Modified(resource, document.Name),
                    cancel
                );
            return updated;
        }
        catch (StatusException lost) when (lost.Code is 404 or 409)
        {
            return null;
        }
    }

    internal IResourceStore Store(GroupResource resource) =>
        catalog.Find(resource) ?? throw StatusException.Internal($"admission needs {resource}, which are not served");
}
