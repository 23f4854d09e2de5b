using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Groups;
using Ballast.ApiServer.Registry;
using Ballast.ComponentBase.Flags;

namespace Ballast.ApiServer.Handlers;

/// <summary>Serves resource requests: finds the resource, refuses what it does not have, and hands over to the verb.</summary>
public sealed class ResourceHandlers
{
    private readonly IResourceCatalog _catalog;
    private readonly WriteAuthors _authors;
    private readonly ReadHandlers _reads;
    private readonly WatchHandler _watch;
    private readonly WriteHandlers _writes;
    private readonly DeleteHandlers _deletes;
    private readonly SubresourceHandlers _subresources;
    private readonly VirtualHandlers _virtual;

    /// <param name="catalog">What is served.</param>
    /// <param name="admission">Asked for documents that are posted to an object; stores ask it themselves.</param>
    /// <param name="minimumWatch">How long a watch without a timeout of its own lasts at least.</param>
    /// <param name="gates">Null if all are off.</param>
    public ResourceHandlers(
        IResourceCatalog catalog,
        IWriteAdmission admission,
        TimeSpan minimumWatch,
        TimeProvider time,
        FeatureGates? gates = null
    )
    {
        _catalog = catalog;
        _authors = new(time);
        var responder = new ObjectResponder(time);
        _reads = new(responder);
        _watch = new(responder, minimumWatch, gates?.IsEnabled(KnownFeatures.WatchListCompression) == true, time);
        _writes = new(responder, catalog, time);
        _deletes = new(responder, gates?.IsEnabled(KnownFeatures.UnsafeDeletion) == true);
        _subresources = new(responder, _reads, _writes, admission);
        _virtual = new(responder, admission);
    }

    /// <summary>Whether the resource that is asked for is known here, and its subresource.</summary>
    public bool Serves(RequestInfo info) =>
        info.IsResourceRequest
        && _catalog.Find(new GroupVersionResource(info.Group, info.Version, info.Resource)) is { } store
        && (info.Subresource.Length == 0 || store.Definition.Subresources.ContainsKey(info.Subresource));

    /// <summary>False for what is answered without a quorum: watches, reads at <c>resourceVersion=0</c>, and what is not stored.</summary>
    public bool NeedsEtcd(ApiRequest request) =>
        request.Info is { IsResourceRequest: true, Verb: not "watch" } info
        && _catalog.Find(new GroupResource(info.Group, info.Resource)) is { Definition.Virtual: null }
        && !(info is { Verb: "get" or "list", Subresource.Length: 0 } && request.Http.Request.Query["resourceVersion"] == "0");

    /// <summary>False if no group and version of that name is served. The caller then responds.</summary>
    /// <exception cref="StatusException">The failure, as the client gets it.</exception>
    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        var info = request.Info;
        if (_catalog.Find(new GroupVersionResource(info.Group, info.Version, info.Resource)) is not { } store)
        {
            if (_catalog.Definitions.Any(d => d.Group == info.Group && d.Versions.Any(v => v.Name == info.Version)))
                throw StatusException.PathNotFound();
            return false;
        }
        var scope = new ResourceScope(store, store.Definition.Versions.First(v => v.Name == info.Version));
        CheckPath(info, scope.Definition);
        if (scope.Version.DeprecationWarning is { } warning)
            ReportDeprecated(request, warning);

        if (info.Verb is not ("get" or "list" or "watch"))
        {
            request.Fence = LeaseHeaders.Read(request.Http.Request, _catalog);
            request.Author = _authors.Of(request.User, deletes: info.Verb is "delete" or "deletecollection");
        }
        await DispatchAsync(request, scope);
        return true;
    }

    private static void ReportDeprecated(ApiRequest request, string warning)
    {
        var info = request.Info;
        request.Warnings.Add(warning);
        request.AuditAnnotations?.Add("k8s.io/deprecated", "true");
        // A made-up subresource must not become a series. None of the deprecated APIs has a release in which it is removed.
        if (request.IsServed)
            EndpointMetrics.RequestedDeprecatedApis.WithLabels(info.Group, info.Version, info.Resource, info.Subresource, "").Set(1);
    }

    private Task DispatchAsync(ApiRequest request, ResourceScope scope) =>
        (scope.Definition, request.Info) switch
        {
            (_, { Subresource.Length: > 0 }) => _subresources.ServeAsync(request, scope),
            ({ IsTerminating: true }, { Verb: "create" }) => _writes.CreateAsync(request, scope), // which says why not
            (var definition, _) when !definition.Verbs.Contains(request.Info.Verb) => throw StatusException.MethodNotAllowed(),
            ({ Virtual: not null }, _) => _virtual.ServeAsync(request, scope),
            (_, { Verb: "get" }) => _reads.GetAsync(request, scope),
            (_, { Verb: "list" }) => _reads.ListAsync(request, scope),
            (_, { Verb: "watch" }) => _watch.WatchAsync(request, scope),
            (_, { Verb: "create" }) => _writes.CreateAsync(request, scope),
            (_, { Verb: "update" }) => _writes.UpdateAsync(request, scope),
            (_, { Verb: "patch" }) => _writes.PatchAsync(request, scope),
            (_, { Verb: "delete" }) => _deletes.DeleteAsync(request, scope),
            (_, { Verb: "deletecollection" }) => _deletes.DeleteCollectionAsync(request, scope),
            _ => throw StatusException.MethodNotAllowed(),
        };

    // The paths that upstream registers no route for.
    private static void CheckPath(RequestInfo info, ResourceDefinition definition)
    {
        var named = info.Name.Length > 0 && info.Verb is not ("list" or "watch" or "deletecollection");
        // A namespace is in itself only. Otherwise a role in one would apply to all, through /namespaces/MINE/namespaces/THEIRS.
        var isOwnNamespace = definition.GroupResource == new GroupResource("", "namespaces") && info.Name == info.Namespace;
        if (!definition.Namespaced && info.Namespace.Length > 0 && !isOwnNamespace)
            throw StatusException.PathNotFound();
        if (definition.Namespaced && info.Namespace.Length == 0)
        {
            if (named || (definition.Conversion is not null && info.Verb is not ("list" or "watch")))
                throw StatusException.PathNotFound();
            if (info.Verb is not ("list" or "watch"))
                throw StatusException.MethodNotAllowed();
        }
        if (info.Verb == "create" && info.Name.Length > 0 && info.Subresource.Length == 0)
            throw StatusException.MethodNotAllowed();
        if (info.Verb is "update" or "patch" && info.Name.Length == 0)
            throw StatusException.MethodNotAllowed();
    }
}
