using System.Globalization;
using System.Net.Http.Headers;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Serialization;
using k8s;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Client;

/// <summary>
/// The API's verbs on one kind. An object names its own namespace; if only a name is given, the namespace comes with it (null or empty for
/// cluster-scoped kinds). Objects that come back carry <c>apiVersion</c> and <c>kind</c>, in lists too.
/// </summary>
public sealed class ResourceClient<T>
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    private const string JsonAccept = "application/json";
    private const string MetadataAccept = "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1";
    private const string MetadataListAccept = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1";

    private readonly ApiClient _api;
    private readonly GroupVersionKind? _kind;
    private readonly string _root;

    internal ResourceClient(ApiClient api, GroupVersionResource resource, GroupVersionKind? kind)
    {
        _api = api;
        _kind = kind;
        Resource = resource;
        _root = resource.Group.Length == 0 ? $"api/{resource.Version}" : $"apis/{resource.Group}/{resource.Version}";
    }

    public GroupVersionResource Resource { get; }

    public Task<T> GetAsync(string? ns, string name, CancellationToken cancel) =>
        ReadAsync<T>(HttpMethod.Get, Path(ns, name), null, Accept, cancel);

    /// <summary>Like <see cref="GetAsync"/>, and null if there is none.</summary>
    public async Task<T?> FindAsync(string? ns, string name, CancellationToken cancel)
    {
        try
        {
            return await GetAsync(ns, name, cancel);
        }
        catch (HttpOperationException e) when (e.IsNotFound)
        {
            return null;
        }
    }

    /// <summary>Like <see cref="FindAsync"/>, from the server's cache. That may be stale, and answers without a quorum.</summary>
    public async Task<T?> FindCachedAsync(string? ns, string name, CancellationToken cancel)
    {
        try
        {
            return await ReadAsync<T>(HttpMethod.Get, $"{Path(ns, name)}?resourceVersion=0", null, Accept, cancel);
        }
        catch (HttpOperationException e) when (e.IsNotFound)
        {
            return null;
        }
    }

    /// <summary>Everything in scope, as of now (a consistent read).</summary>
    /// <exception cref="JsonException">An object cannot be decoded.</exception>
    public async Task<ResourceList<T>> ListAsync(ListScope scope, CancellationToken cancel)
    {
        var list = await ListEachAsync(scope, Received<T>.From, cancel);
        return new() { Metadata = list.Metadata, Items = [.. list.Items.Select(i => i.Value)] };
    }

    /// <summary>Everything in scope, from the server's watch cache. It may be stale, but is served while etcd has no quorum.</summary>
    /// <exception cref="JsonException">An object cannot be decoded.</exception>
    public async Task<IList<T>> ListCachedAsync(ListScope scope, CancellationToken cancel) =>
        [.. (await ListEachAsync(scope, Received<T>.From, cancel, "resourceVersion=0")).Items.Select(item => item.Value)];

    /// <summary>Like <see cref="ListAsync"/>, for callers that can skip an object that cannot be decoded.</summary>
    internal async Task<ResourceList<Received<T>>> ListEachAsync(
        ListScope scope,
        Func<ArraySegment<byte>, Received<T>> decode,
        CancellationToken cancel,
        string? query = null,
        Func<bool>? isLate = null
    )
    {
        using var response = await _api.SendAsync(
            HttpMethod.Get,
            Path(scope.Namespace) + Query(scope, query),
            null,
            IsMetadataOnly ? MetadataListAccept : JsonAccept,
            cancel
        );
        await using var body = await response.Content.ReadAsStreamAsync(cancel);
        return await new ListStream<Received<T>>(json => Identify(decode(json)), isLate).ReadAsync(body, cancel);
    }

    /// <summary>The resourceVersion that a consistent list would have now.</summary>
    internal async Task<long> CurrentVersionAsync(ListScope scope, CancellationToken cancel) =>
        ResourceVersions.Parse((await ListEachAsync(scope, Received<T>.From, cancel, "limit=1")).Metadata.ResourceVersion);

    /// <summary>
    /// The changes after <paramref name="resourceVersion"/>, with bookmarks. Ends when the server ends it, at
    /// <paramref name="timeout"/> at the latest: start again from the last version seen.
    /// </summary>
    /// <exception cref="WatchExpiredException">The version is too old: list again.</exception>
    /// <exception cref="JsonException">An object cannot be decoded.</exception>
    public async IAsyncEnumerable<WatchEvent<T>> WatchAsync(
        ListScope scope,
        string resourceVersion,
        TimeSpan timeout,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        await foreach (var change in WatchEachAsync(scope, resourceVersion, timeout, Received<T>.From, cancel))
            yield return new(change.Type, change.Object.Value);
    }

    /// <summary>Like <see cref="WatchAsync"/>, but leaves out the objects that cannot be decoded.</summary>
    public IAsyncEnumerable<WatchEvent<T>> WatchDecodableAsync(
        ListScope scope,
        string resourceVersion,
        TimeSpan timeout,
        CancellationToken cancel
    ) =>
        WatchEachAsync(scope, resourceVersion, timeout, Received<T>.From, cancel)
            .Where(change => change.Object.Object is not null)
            .Select(change => new WatchEvent<T>(change.Type, change.Object.Value));

    /// <summary>Like <see cref="WatchAsync"/>, for callers that can skip an object that cannot be decoded.</summary>
    internal async IAsyncEnumerable<WatchEvent<Received<T>>> WatchEachAsync(
        ListScope scope,
        string resourceVersion,
        TimeSpan timeout,
        Func<ArraySegment<byte>, Received<T>> decode,
        [EnumeratorCancellation] CancellationToken cancel,
        Action? opened = null
    )
    {
        var query = string.Create(
            CultureInfo.InvariantCulture,
            $"watch=true&allowWatchBookmarks=true&resourceVersion={resourceVersion}&timeoutSeconds={(int)timeout.TotalSeconds}"
        );
        HttpResponseMessage response;
        try
        {
            response = await _api.SendAsync(HttpMethod.Get, Path(scope.Namespace) + Query(scope, query), null, Accept, cancel);
        }
        catch (HttpOperationException e) when (e.IsGone)
        {
            throw new WatchExpiredException(e.StatusMessage);
        }
        using (response)
        {
            opened?.Invoke();
            await using var body = await response.Content.ReadAsStreamAsync(cancel);
            await foreach (var change in WatchStream.ReadAsync(body, decode, cancel))
                yield return change with
                {
                    Object = Identify(change.Object),
                };
        }
    }

    public Task<T> CreateAsync(T item, CancellationToken cancel) =>
        ReadAsync<T>(HttpMethod.Post, Path(item.Metadata.NamespaceProperty), Json.Content(Identify(item)), JsonAccept, cancel);

    /// <summary>Fails as <see cref="CreateAsync"/> would, but stores nothing.</summary>
    public Task<T> DryRunCreateAsync(T item, CancellationToken cancel) =>
        ReadAsync<T>(
            HttpMethod.Post,
            Path(item.Metadata.NamespaceProperty) + "?dryRun=All",
            Json.Content(Identify(item)),
            JsonAccept,
            cancel
        );

    /// <summary>Replaces the object; refused with a conflict if its resourceVersion is no longer the current one.</summary>
    public Task<T> UpdateAsync(T item, CancellationToken cancel) =>
        ReadAsync<T>(
            HttpMethod.Put,
            Path(item.Metadata.NamespaceProperty, item.Metadata.Name),
            Json.Content(Identify(item)),
            JsonAccept,
            cancel
        );

    /// <summary>Replaces the object's status and nothing else of it.</summary>
    public Task<T> UpdateStatusAsync(T item, CancellationToken cancel) => UpdateAsync(item, "status", cancel);

    public Task<T> UpdateAsync(T item, string subresource, CancellationToken cancel) =>
        ReadAsync<T>(
            HttpMethod.Put,
            Path(item.Metadata.NamespaceProperty, item.Metadata.Name) + "/" + subresource,
            Json.Content(Identify(item)),
            JsonAccept,
            cancel
        );

    /// <summary>Refused with a conflict if the object has changed since its scale was read.</summary>
    public Task<V1Scale> UpdateScaleAsync(V1Scale scale, CancellationToken cancel) =>
        ReadAsync<V1Scale>(
            HttpMethod.Put,
            Path(scale.Metadata.NamespaceProperty, scale.Metadata.Name) + "/scale",
            Json.Content(scale),
            JsonAccept,
            cancel
        );

    /// <summary>A JSON merge patch: lists are replaced whole, null removes a field.</summary>
    public Task<T> MergePatchAsync(string? ns, string name, Patch<T> patch, CancellationToken cancel, string? subresource = null) =>
        PatchAsync(ns, name, subresource, patch, Json.MergePatch, cancel);

    /// <summary>A strategic merge patch; built-in kinds only.</summary>
    public Task<T> StrategicMergePatchAsync(
        string? ns,
        string name,
        Patch<T> patch,
        CancellationToken cancel,
        string? subresource = null
    ) => PatchAsync(ns, name, subresource, patch, Json.StrategicMergePatch, cancel);

    public Task<T> JsonPatchAsync(string? ns, string name, Patch<T> patch, CancellationToken cancel, string? subresource = null) =>
        PatchAsync(ns, name, subresource, patch, Json.JsonPatch, cancel);

    /// <summary>The whole object as JSON, whatever its kind; null if there is none.</summary>
    public async Task<JsonObject?> FindDocumentAsync(string? ns, string name, CancellationToken cancel)
    {
        try
        {
            return await ReadAsync<JsonObject>(HttpMethod.Get, Path(ns, name), null, JsonAccept, cancel);
        }
        catch (HttpOperationException e) when (e.IsNotFound)
        {
            return null;
        }
    }

    /// <summary>Whole objects, with the fields that no model has.</summary>
    /// <param name="revision">Exactly as they were then; null for now.</param>
    public async Task<IEnumerable<JsonObject>> ListDocumentsAsync(string? ns, CancellationToken cancel, long? revision = null)
    {
        var path = Path(ns) + (revision is null ? "" : $"?resourceVersion={revision}&resourceVersionMatch=Exact");
        return (
            (await ReadAsync<JsonObject>(HttpMethod.Get, path, null, JsonAccept, cancel))["items"] as JsonArray ?? []
        ).OfType<JsonObject>();
    }

    /// <summary>A document with a uid is restored with that: see <see cref="RestoreApi"/>.</summary>
    public Task CreateDocumentAsync(JsonObject document, string manager, CancellationToken cancel, bool dryRun = false) =>
        WriteDocumentAsync(
            HttpMethod.Post,
            null,
            document,
            $"fieldManager={Uri.EscapeDataString(manager)}{(dryRun ? "&dryRun=All" : "")}"
                + (document.Uid.Length > 0 ? $"&{RestoreApi.Parameter}=true" : ""),
            cancel
        );

    public Task UpdateDocumentAsync(JsonObject document, string manager, bool dryRun, CancellationToken cancel) =>
        WriteDocumentAsync(
            HttpMethod.Put,
            document.Name,
            document,
            $"fieldManager={Uri.EscapeDataString(manager)}{(dryRun ? "&dryRun=All" : "")}",
            cancel
        );

    /// <summary>Server-side apply. It takes fields over from other managers, refuses unknown ones, and returns the whole object.</summary>
    public Task<JsonObject> ApplyAsync(string? ns, string name, JsonObject fields, string manager, bool dryRun, CancellationToken cancel) =>
        ReadAsync<JsonObject>(
            HttpMethod.Patch,
            $"{Path(ns, name)}?fieldManager={Uri.EscapeDataString(manager)}&force=true&fieldValidation=Strict"
                + (dryRun ? "&dryRun=All" : ""),
            Json.Text(fields.ToJsonString(), Json.ApplyPatch),
            JsonAccept,
            cancel
        );

    /// <summary>Asks for deletion; the object may stay until its finalizers and its grace period are done with.</summary>
    public async Task DeleteAsync(string? ns, string name, V1DeleteOptions? options, CancellationToken cancel)
    {
        using var response = await _api.SendAsync(HttpMethod.Delete, Path(ns, name), Body(options), JsonAccept, cancel);
    }

    /// <summary>Deletes whatever has this name; false if nothing has.</summary>
    public async Task<bool> DeleteIfExistsAsync(string? ns, string name, CancellationToken cancel)
    {
        try
        {
            await DeleteAsync(ns, name, null, cancel);
            return true;
        }
        catch (HttpOperationException e) when (e.IsNotFound)
        {
            return false;
        }
    }

    /// <summary>
    /// Like <see cref="DeleteAsync"/>; false if the object was gone already, or is not the one with <paramref name="uid"/>.
    /// </summary>
    public async Task<bool> TryDeleteAsync(string? ns, string name, string uid, CancellationToken cancel, string? propagationPolicy = null)
    {
        try
        {
            await DeleteAsync(
                ns,
                name,
                new()
                {
                    Preconditions = new() { Uid = uid },
                    PropagationPolicy = propagationPolicy,
                },
                cancel
            );
            return true;
        }
        catch (HttpOperationException e) when (e.IsNotFound || e.IsConflict)
        {
            return false;
        }
    }

    /// <summary>Deletes this exact object. For kinds whose delete response is the object.</summary>
    /// <returns>The object as the deletion left it; null if it was already gone.</returns>
    public async Task<T?> TryDeleteAsync(T item, CancellationToken cancel)
    {
        var path = Path(item.Metadata.NamespaceProperty, item.Metadata.Name);
        var options = new V1Preconditions { Uid = item.Metadata.Uid };
        try
        {
            return await ReadAsync<T>(HttpMethod.Delete, path, Body(new() { Preconditions = options }), JsonAccept, cancel);
        }
        catch (HttpOperationException e) when (e.IsNotFound || e.IsConflict)
        {
            return null;
        }
    }

    public async Task DeleteCollectionAsync(ListScope scope, V1DeleteOptions? options, CancellationToken cancel)
    {
        using var response = await _api.SendAsync(
            HttpMethod.Delete,
            Path(scope.Namespace) + Query(scope),
            Body(options),
            JsonAccept,
            cancel
        );
    }

    /// <summary>POSTs to a subresource that takes an object of another kind (binding, eviction) and answers with a Status.</summary>
    public async Task PostAsync<TBody>(string ns, string name, string subresource, TBody body, CancellationToken cancel)
    {
        using var response = await _api.SendAsync(
            HttpMethod.Post,
            Path(ns, name) + "/" + subresource,
            Json.Content(body),
            JsonAccept,
            cancel
        );
    }

    /// <summary>As above, if the answer is of the same kind (a token request).</summary>
    public Task<TAnswer> RequestAsync<TAnswer>(string ns, string name, string subresource, TAnswer body, CancellationToken cancel) =>
        ReadAsync<TAnswer>(HttpMethod.Post, Path(ns, name) + "/" + subresource, Json.Content(body), JsonAccept, cancel);

    private bool IsMetadataOnly => typeof(T) == typeof(PartialObjectMetadata);

    private string Accept => IsMetadataOnly ? MetadataAccept : JsonAccept;

    private Task<T> PatchAsync(
        string? ns,
        string name,
        string? subresource,
        Patch<T> patch,
        MediaTypeHeaderValue type,
        CancellationToken cancel
    ) =>
        ReadAsync<T>(
            HttpMethod.Patch,
            subresource is null ? Path(ns, name) : Path(ns, name) + "/" + subresource,
            Json.Text(patch.Json, type),
            Accept,
            cancel
        );

    private async Task WriteDocumentAsync(HttpMethod method, string? name, JsonObject document, string query, CancellationToken cancel)
    {
        var path = $"{Path(document.Metadata.StringAt("namespace"), name)}?{query}";
        using var response = await _api.SendAsync(method, path, Json.Content(document), JsonAccept, cancel);
    }

    private async Task<TAnswer> ReadAsync<TAnswer>(
        HttpMethod method,
        string path,
        HttpContent? body,
        string accept,
        CancellationToken cancel
    )
    {
        using var response = await _api.SendAsync(method, path, body, accept, cancel);
        await using var stream = await Json.BufferAsync(response, cancel);
        var answer = JsonCodec.Api.Deserialize<TAnswer>(stream)!;
        if (answer is T item)
            Identify(item);
        return answer;
    }

    private Received<T> Identify(Received<T> received)
    {
        if (received.Object is { } item)
            Identify(item);
        return received;
    }

    private T Identify(T item)
    {
        if (_kind is { } kind)
        {
            item.ApiVersion ??= kind.GroupVersion.ToString();
            item.Kind ??= kind.Kind;
        }
        return item;
    }

    private static HttpContent? Body(V1DeleteOptions? options) =>
        options is null ? null : Json.Content(options with { ApiVersion = "v1", Kind = "DeleteOptions" });

    private string Path(string? ns, string? name = null)
    {
        var path = new StringBuilder(_root);
        if (!string.IsNullOrEmpty(ns))
            path.Append("/namespaces/").Append(Uri.EscapeDataString(ns));
        path.Append('/').Append(Resource.Resource);
        if (name is not null)
            path.Append('/').Append(Uri.EscapeDataString(name));
        return path.ToString();
    }

    private static string Query(ListScope scope, string? more = null)
    {
        var parts = new List<string>(3);
        if (scope.LabelSelector is { Length: > 0 } labels)
            parts.Add("labelSelector=" + Uri.EscapeDataString(labels));
        if (scope.FieldSelector is { Length: > 0 } fields)
            parts.Add("fieldSelector=" + Uri.EscapeDataString(fields));
        if (scope.Outline)
            parts.Add("outline=true");
        if (more is not null)
            parts.Add(more);
        return parts.Count == 0 ? "" : "?" + string.Join('&', parts);
    }
}
