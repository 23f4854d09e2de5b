using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Apply;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ComponentBase.Serving;

namespace Ballast.ApiServer.Handlers;

/// <summary>create, update, patch and apply, of objects and of the subresources that are fields of them.</summary>
internal sealed class WriteHandlers(ObjectResponder responder, IResourceCatalog catalog, TimeProvider time)
{
    public async Task CreateAsync(ApiRequest request, ResourceScope scope)
    {
        var media = MediaTypes.Negotiate(request.Http.Request, scope);
        var options = WriteOptions.Parse(request.Http.Request, "CreateOptions");
        var document = await ObjectBody.ReadAsync(request, scope.Body, options.FieldValidation);
        PlaceInNamespace(document, scope, request.Info.Namespace);
        document = scope.ToStorage(document);
        var creation = RequestOf(request, scope, options);
        if (request.Http.Request.Query.Flag(RestoreApi.Parameter) == true)
        {
            request.AuditAnnotations?.Add("ballast.dev/restored-uid", document.Uid);
            await request.AuthorizePost(RestoreApi.Path);
            creation = creation with { Restoration = new(scope.Definition, document) };
        }
        var stored = await scope.Store.CreateAsync(creation, document, request.Cancel);
        await responder.ObjectAsync(request, scope, media, 201, stored);
    }

    public async Task UpdateAsync(ApiRequest request, ResourceScope scope)
    {
        var media = MediaTypes.Negotiate(request.Http.Request, scope);
        var options = WriteOptions.Parse(request.Http.Request, "UpdateOptions");
        var (document, again) = await ObjectBody.ReadRepeatableAsync(request, scope.Body, options.FieldValidation);
        CheckName(document, request.Info);
        PlaceInNamespace(document, scope, request.Info.Namespace);
        JsonObject? unused = document;
        var (stored, created) = await scope.Store.UpdateAsync(RequestOf(request, scope, options), _ => Sent(), request.Cancel);
        await responder.ObjectAsync(request, scope, media, created ? 201 : 200, stored);

        // Each attempt changes its document, which is not kept while the write waits for etcd.
        JsonObject Sent()
        {
            (var sent, unused) = (unused ?? again(), null);
            PlaceInNamespace(sent, scope, request.Info.Namespace);
            return scope.ToStorage(sent);
        }
    }

    public async Task PatchAsync(ApiRequest request, ResourceScope scope)
    {
        var media = MediaTypes.Negotiate(request.Http.Request, scope);
        var options = WriteOptions.Parse(request.Http.Request, "PatchOptions");
        var patch = await PatchBody.ReadAsync(request, scope.Body);
        var change = patch.Configuration is { } configuration ? ApplyOf(request, scope, options, patch, configuration) : Patched;
        var (stored, created) = await scope.Store.UpdateAsync(
            RequestOf(request, scope, options) with
            {
                IsApply = patch.Configuration is not null,
            },
            async current => scope.ToStorage(await change(current)),
            request.Cancel
        );
        await responder.ObjectAsync(request, scope, media, created ? 201 : 200, stored);

        ValueTask<JsonObject> Patched(JsonObject? current)
        {
            if (current is null)
                throw StatusException.NotFound(scope.Definition.GroupResource, request.Info.Name);
            var live = scope.IsStoredForm ? current : scope.FromStorage(current);
            var before = StoredParts.Of(live);
            var patched = patch.Apply(live, scope.Body.Schema);
            Check(request, scope, scope.Body, options, patch, patched, before);
            return new(patched);
        }
    }

    /// <summary>Server-side apply: merges the configuration into the live object and tracks field ownership.</summary>
    private Func<JsonObject?, ValueTask<JsonObject>> ApplyOf(
        ApiRequest request,
        ResourceScope scope,
        WriteOptions options,
        PatchBody patch,
        JsonObject configuration
    )
    {
        // Only a new object needs its name in the body.
        var isNamed = configuration.Name.Length > 0;
        if (!isNamed && configuration["metadata"] is null or JsonObject)
            configuration.Name = request.Info.Name;
        Check(request, scope, scope.Body, options, patch, configuration);
        var merge = Merging(request, scope, options, configuration);
        return current => current is not null || isNamed ? merge(current) : throw StatusException.BadRequest("name must be provided");
    }

    /// <summary>
    /// Merges <paramref name="configuration"/>, which is in the version the client speaks, into an object in the storage version.
    /// </summary>
    public Func<JsonObject?, ValueTask<JsonObject>> Merging(
        ApiRequest request,
        ResourceScope scope,
        WriteOptions options,
        JsonObject configuration
    )
    {
        var manager = new FieldManager(options.FieldManager, scope.GroupVersion.ToString(), time.GetUtcNow())
        {
            Subresource = request.Info.Subresource,
            Ignored = FieldOwnership.NotWrittenBy(request.Info.Subresource, scope.Definition, scope.Version.Schema),
        };
        return async current =>
        {
            if (current is null && configuration.Uid is [_, ..] uid)
                throw StatusException.Conflict(
                    scope.Definition.GroupResource,
                    request.Info.Name,
                    $"uid mismatch: the provided object specified uid {uid}, and no existing object was found"
                );
            var live = current is null || scope.IsStoredForm ? current : scope.FromStorage(current);
            ConvertedChange? converted = null;
            if (ConvertedChange.IsNeeded(live, manager.ApiVersion))
            {
                var converter = new VersionConverter(scope.Definition, catalog, RequestOf(request, scope, options), request.Cancel);
                converted = await ConvertedChange.OfApplyAsync(live!, configuration, manager, converter);
            }
            var merged = ManagedFields.Apply(live, configuration, manager, options.Force, scope.Version.Schema, converted);
            // An apply that changes nothing gives back the live object, but must still fail if it was meant for another.
            CopyPreconditions(configuration, merged);
            return merged;
        };
    }

    /// <summary>The store refuses an update whose <c>resourceVersion</c> or <c>uid</c> is not that of the stored object.</summary>
    public static void CopyPreconditions(JsonObject from, JsonObject to)
    {
        if (from.ResourceVersion is [_, ..] version)
            to.ResourceVersion = version;
        if (from.Uid is [_, ..] uid)
            to.Metadata["uid"] = uid;
    }

    /// <summary>An applied or patched object must match the request path and have only its kind's fields.</summary>
    public static void Check(
        ApiRequest request,
        ResourceScope scope,
        BodyKind kind,
        WriteOptions options,
        PatchBody patch,
        JsonObject document,
        StoredParts stored = default
    )
    {
        // Upstream decodes it into the kind of the path. Ansible relies on that when it sends a Deployment to its scale.
        if (patch.Type == MediaTypes.StrategicMergePatch)
            (document["kind"], document["apiVersion"]) = (kind.Kind.Kind, kind.Kind.GroupVersion.ToString());
        ObjectBody.CheckKind(document, kind);
        if (patch.Configuration is null)
            PatchChecks.Patched(document, kind, patch, options.FieldValidation, request.Warnings, stored);
        else
            PatchChecks.Applied(document, kind, patch, options.FieldValidation, request.Warnings);
        CheckName(document, request.Info);
        PlaceInNamespace(document, scope, request.Info.Namespace);
    }

    public static ResourceRequest RequestOf(ApiRequest request, ResourceScope scope, WriteOptions options) =>
        new(request.User, scope.Definition.Namespaced ? request.Info.Namespace : "", request.Info.Name)
        {
            DryRun = options.DryRun,
            FieldManager = options.FieldManager,
            Subresource = request.Info.Subresource,
            Warnings = request.Warnings,
            AuditAnnotations = request.AuditAnnotations,
            ApiVersion = scope.GroupVersion.ToString(),
            Authorize = request.Authorize,
            Fence = request.Fence,
            Author = request.Author,
            Permit = request.Permit,
            Waits = request.Waits,
        };

    /// <summary>The body's name, if it has one, is that of the URL.</summary>
    public static void CheckName(JsonObject document, RequestInfo info)
    {
        var name = document.Name;
        if (name.Length == 0)
            throw StatusException.BadRequest("name must be provided");
        if (name != info.Name)
            throw StatusException.BadRequest($"the name of the object ({name}) does not match the name on the URL ({info.Name})");
    }

    private static void PlaceInNamespace(JsonObject document, ResourceScope scope, string ns)
    {
        if (!scope.Definition.Namespaced)
        {
            document.MetadataOrNull?.Remove("namespace");
            return;
        }
        if (document.Namespace.Length > 0 && document.Namespace != ns)
            throw StatusException.BadRequest("the namespace of the provided object does not match the namespace sent on the request");
        document.Namespace = ns;
    }
}
