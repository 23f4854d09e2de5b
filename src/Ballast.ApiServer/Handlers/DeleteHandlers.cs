using System.Globalization;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Ballast.ComponentBase.Serving;

namespace Ballast.ApiServer.Handlers;

/// <summary>delete and deletecollection.</summary>
/// <param name="allowsUnsafe">Without it, the option of <see cref="UnsafeDeletion"/> is ignored, as upstream does.</param>
internal sealed class DeleteHandlers(ObjectResponder responder, bool allowsUnsafe)
{
    public async Task DeleteAsync(ApiRequest request, ResourceScope scope)
    {
        var media = MediaTypes.Negotiate(request.Http.Request, scope);
        var body = await ReadOptionsAsync(request, scope);
        var (options, dryRun) = WriteOptions.ParseDelete(request.Http.Request, body);
        if (allowsUnsafe && UnsafeDeletion.IsAsked(request.Http.Request, body))
        {
            await UnsafeDeletion.RunAsync(request, scope, body, dryRun);
            await Answer.DocumentAsync(request, 200, Success(scope, request.Info.Name, uid: null), media.Format);
            return;
        }
        var (stored, gone) = await scope.Store.DeleteAsync(
            RequestOf(request, scope, request.Info.Name, request.Info.Namespace, dryRun),
            options,
            request.Cancel
        );
        if (gone && !scope.Definition.Strategy.ReturnsDeletedObject)
        {
            await Answer.DocumentAsync(request, 200, Success(scope, stored.Attributes.Name, stored.Attributes.Uid), media.Format);
            return;
        }
        // As upstream, 202 is only for the old option: other clients expect 200.
        var orphans = body is null ? request.Http.Request.Query.Flag("orphanDependents") : body.BoolAt("orphanDependents");
        await responder.ObjectAsync(request, scope, media, !gone && orphans == false ? 202 : 200, stored);
    }

    /// <summary>Deletes what the selectors match, one by one; objects already gone are ignored.</summary>
    public async Task DeleteCollectionAsync(ApiRequest request, ResourceScope scope)
    {
        var media = MediaTypes.Negotiate(request.Http.Request, scope);
        var selection = ListOptions.Parse(request.Http.Request.Query, watch: false);
        var body = await ReadOptionsAsync(request, scope);
        var (options, dryRun) = WriteOptions.ParseDelete(request.Http.Request, body);
        if (allowsUnsafe && UnsafeDeletion.IsAsked(request.Http.Request, body))
            throw UnsafeDeletion.Refusal("is not allowed with DELETECOLLECTION, try again after removing the option");
        var query = new ListQuery(ReadHandlers.PrefixOf(scope, request.Info))
        {
            Predicate = ObjectSelection.Compile(scope.Definition, selection),
            Limit = selection.Limit,
        };
        ObjectList found;
        try
        {
            found = await scope.Store.Objects.ListAsync(query, request.Cancel);
        }
        catch (StorageException failure)
        {
            throw failure.ToStatus(scope.Definition.GroupResource, "");
        }

        var deleted = new List<StoredObject>(found.Objects.Count);
        foreach (var stored in found.Objects)
        {
            if (await DeleteSelectedAsync(request, scope, stored, query.Predicate, options, dryRun) is { } last)
                deleted.Add(last);
        }
        await responder.ListAsync(request, scope, media, deleted, new ListMeta(found.Version, "", null));
    }

    /// <summary>
    /// Deletes the selected object. Returns null instead if it was replaced by another of the same name or no longer matches.
    /// </summary>
    private static async Task<StoredObject?> DeleteSelectedAsync(
        ApiRequest request,
        ResourceScope scope,
        StoredObject selected,
        Func<StoredObject, bool>? predicate,
        DeleteOptions options,
        bool dryRun
    )
    {
        for (
            var current = selected;
            current is not null && current.Attributes.Uid == selected.Attributes.Uid && predicate?.Invoke(current) != false;

        )
        {
            var thisOne = options with
            {
                PreconditionUid = options.PreconditionUid ?? current.Attributes.Uid,
                PreconditionResourceVersion = options.PreconditionResourceVersion
                    ?? (predicate is null ? null : current.Version.ToString(CultureInfo.InvariantCulture)),
            };
            try
            {
                return (
                    await scope.Store.DeleteAsync(
                        RequestOf(request, scope, current.Attributes.Name, current.Attributes.Namespace, dryRun),
                        thisOne,
                        request.Cancel
                    )
                ).Object;
            }
            catch (StatusException gone) when (gone.Reason == "NotFound")
            {
                return null;
            }
            catch (StatusException changed)
                when (changed.Reason == "Conflict" && options is { PreconditionUid: null, PreconditionResourceVersion: null })
            {
                current = await scope.Store.Objects.GetAsync(current.Key, ReadConsistency.Linearizable, request.Cancel);
            }
        }
        return null;
    }

    private static ResourceRequest RequestOf(ApiRequest request, ResourceScope scope, string name, string ns, bool dryRun) =>
        new(request.User, scope.Definition.Namespaced ? ns : "", name)
        {
            DryRun = dryRun,
            Warnings = request.Warnings,
            AuditAnnotations = request.AuditAnnotations,
            ApiVersion = scope.GroupVersion.ToString(),
            Fence = request.Fence,
            Author = request.Author,
            Permit = request.Permit,
            Waits = request.Waits,
        };

    /// <summary>DeleteOptions from the body; null if there is none.</summary>
    private static async Task<JsonObject?> ReadOptionsAsync(ApiRequest request, ResourceScope scope)
    {
        var bytes = await RequestBody.ReadAsync(request);
        if (bytes.Length == 0)
            return null;
        try
        {
            var body =
                RequestBody.Decode(bytes, MediaTypes.FormatOf(request.Http.Request)).Document as JsonObject
                ?? throw new FormatException("not an object");
            request.AuditedBodies?.Received(body);
            // Clients send it under meta.k8s.io, v1 or the resource's own group; the kind is what counts.
            return body.Kind is "" or "DeleteOptions" ? body : throw new FormatException($"no kind \"{body.Kind}\" is expected here");
        }
        catch (FormatException failure)
        {
            throw StatusException.BadRequest($"{scope.Definition.Kind}: the delete options cannot be read: {failure.Message}");
        }
    }

    private static JsonObject Success(ResourceScope scope, string name, string? uid)
    {
        var details = new JsonObject { ["name"] = name };
        if (scope.Definition.Group.Length > 0)
            details["group"] = scope.Definition.Group;
        details["kind"] = scope.Definition.Resource;
        if (uid is not null)
            details["uid"] = uid;
        return new JsonObject
        {
            ["kind"] = "Status",
            ["apiVersion"] = "v1",
            ["metadata"] = new JsonObject(),
            ["status"] = "Success",
            ["details"] = details,
        };
    }
}
