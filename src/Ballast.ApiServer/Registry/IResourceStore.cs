using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Storage;
using Ballast.ComponentBase;

namespace Ballast.ApiServer.Registry;

/// <summary>
/// Reads and writes one resource with everything a client's write gets (defaults, admission, validation, generation, finalizers) but
/// authentication, flow control and authorization. The verbs of the HTTP endpoints end here, and so do the server's own writes.
/// Documents go in and come out in the storage version.
/// </summary>
/// <exception cref="StatusException">Every failure a client would see.</exception>
public interface IResourceStore
{
    ResourceDefinition Definition { get; }

    /// <summary>The objects' bytes: gets, lists and watches without a tree.</summary>
    IObjectStore Objects { get; }

    Task<StoredObject> CreateAsync(ResourceRequest request, JsonObject document, CancellationToken cancel);

    /// <summary>
    /// Reads the object, lets <paramref name="change"/> build the new one from a copy of it, writes it, and retries if another write
    /// intervened and the new document carries no resourceVersion of its own.
    /// </summary>
    /// <param name="request">The requesting user and the target object.</param>
    /// <param name="change">
    /// Called once per attempt with a document it may change and return. Its resourceVersion, if set and different, makes the update
    /// conditional. Gets null if the object does not exist and the strategy allows creating it by update.
    /// </param>
    /// <param name="cancel">Cancels the wait, not the write.</param>
    /// <returns>The object, and whether it was created.</returns>
    Task<(StoredObject Object, bool Created)> UpdateAsync(
        ResourceRequest request,
        Func<JsonObject?, ValueTask<JsonObject>> change,
        CancellationToken cancel
    );

    /// <summary>Grace, finalizers, propagation policy and preconditions as <paramref name="options"/> ask.</summary>
    /// <returns>The object as it last was, and whether it is gone (else it waits for grace or finalizers).</returns>
    Task<(StoredObject Object, bool Gone)> DeleteAsync(ResourceRequest request, DeleteOptions options, CancellationToken cancel);
}

public static class ResourceStoreExtensions
{
    /// <summary><see cref="IResourceStore.UpdateAsync"/> with a change that waits for nothing.</summary>
    public static Task<(StoredObject Object, bool Created)> UpdateAsync(
        this IResourceStore store,
        ResourceRequest request,
        Func<JsonObject?, JsonObject> change,
        CancellationToken cancel
    ) => store.UpdateAsync(request, current => ValueTask.FromResult(change(current)), cancel);
}

/// <summary><c>meta.k8s.io/v1</c> DeleteOptions.</summary>
public sealed record DeleteOptions
{
    public long? GracePeriodSeconds { get; init; }

    /// <summary><c>Orphan</c>, <c>Background</c>, <c>Foreground</c>; null for the kind's default.</summary>
    public string? PropagationPolicy { get; init; }

    public string? PreconditionUid { get; init; }

    public string? PreconditionResourceVersion { get; init; }
}

/// <summary>
/// The resources this server serves now, built-in and custom. Lookups read one immutable snapshot: cheap, and never half-changed. This is
/// also how the server's own parts (authorizers, admission, bootstrap) reach objects.
/// </summary>
public interface IResourceCatalog
{
    /// <summary>The version of Kubernetes that this server is.</summary>
    KubernetesVersion Version => KubernetesVersion.Latest;

    /// <summary>In discovery's order.</summary>
    IReadOnlyList<ResourceDefinition> Definitions { get; }

    /// <summary>The store of the preferred version, if a resource has one per version. Null if nothing of that name is served.</summary>
    IResourceStore? Find(GroupResource resource);

    /// <summary>Null if the resource is not served at that version.</summary>
    IResourceStore? Find(GroupVersionResource resource);
}
