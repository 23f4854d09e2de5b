using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.Handlers;

/// <summary>The paths below an object, each served as its handler's kind says.</summary>
internal sealed class SubresourceHandlers(ObjectResponder responder, ReadHandlers reads, WriteHandlers writes, IWriteAdmission admission)
{
    public Task ServeAsync(ApiRequest request, ResourceScope scope)
    {
        var info = request.Info;
        if (!scope.Definition.Subresources.TryGetValue(info.Subresource, out var subresource))
            throw StatusException.PathNotFound();
        var isPassedOn = subresource.Handler is IConnectSubresource { TakesAnyMethod: true } && request.Http.Request.Method != "CONNECT";
        if (!subresource.Verbs.Contains(info.Verb) && !(isPassedOn && info.Verb.Length == 0))
            throw StatusException.MethodNotAllowed();
        return (subresource.Handler, info.Verb) switch
        {
            (FieldSubresource, "get") => reads.GetAsync(request, scope),
            (FieldSubresource, "update") => writes.UpdateAsync(request, scope),
            (FieldSubresource, "patch") => writes.PatchAsync(request, scope),
            (IProjectedSubresource projected, "get") => GetAsync(request, scope, projected),
            (IProjectedSubresource projected, "update" or "patch") => WriteAsync(request, scope, subresource, projected),
            (ICreateSubresource created, "create") => CreateAsync(request, scope, subresource, created),
            (IConnectSubresource connected, _) => ConnectAsync(request, scope, subresource, connected),
            _ => throw StatusException.NotImplemented($"{scope.Definition.Resource}/{info.Subresource} is not served by this server"),
        };
    }

    private async Task ConnectAsync(ApiRequest request, ResourceScope scope, Subresource subresource, IConnectSubresource connected)
    {
        if (request.Info.Verb != "create" && connected.NeedsCreate(request.Http))
            await request.Authorize("create");
        var target = RequestOf(request, scope);
        var options = connected.OptionsOf(request.Http.Request, request.Info.Rest);
        if (options is not null)
        {
            (options["kind"], options["apiVersion"]) = (subresource.Kind.Kind, target.ApiVersion);
            var connect = new AdmissionAttributes(AdmissionOperation.Connect, scope.Definition, target, options, null);
            await admission.MutateAsync(connect, request.Cancel);
            await admission.ValidateAsync(connect, request.Cancel);
        }
        await connected.ConnectAsync(request.Http, target, options ?? [], request.Cancel);
    }

    private async Task GetAsync(ApiRequest request, ResourceScope scope, IProjectedSubresource projected)
    {
        var media = MediaTypes.Negotiate(request.Http.Request, scope);
        var stored = await ReadHandlers.FindAsync(scope, request.Info, cached: false, 0, request.Cancel);
        var parent = scope.Decode(stored);
        if (projected.MissingField(parent) is { } missing)
            throw StatusException.Internal($"the spec replicas field \"{missing}\" does not exist");
        if (media.Shape == ObjectShape.Full)
        {
            await Answer.DocumentAsync(request, 200, projected.Read(parent), media.Format);
            return;
        }
        var view = scope with { Version = scope.Version with { Columns = projected.Columns, FromStorage = document => document } };
        await responder.ObjectAsync(request, view, media, 200, new(stored.Key, stored.Version, Documents.Encode(projected.Read(parent))));
    }

    private async Task WriteAsync(ApiRequest request, ResourceScope scope, Subresource subresource, IProjectedSubresource projected)
    {
        var media = MediaTypes.Negotiate(request.Http.Request, scope, shapes: false);
        var isPatch = request.Info.Verb == "patch";
        var options = WriteOptions.Parse(request.Http.Request, isPatch ? "PatchOptions" : "UpdateOptions");
        var kind = BodyKind.BuiltIn(subresource.Kind, scope);
        var patch = isPatch ? await PatchBody.ReadAsync(request, kind) : null;
        var change = patch switch
        {
            null => Replacing(await ObjectBody.ReadAsync(request, kind, options.FieldValidation)),
            { Configuration: { } configuration } => Applying(patch, configuration),
            _ => Patching(patch),
        };
        var (stored, _) = await scope.Store.UpdateAsync(
            WriteHandlers.RequestOf(request, scope, options) with
            {
                IsApply = patch?.Configuration is not null,
            },
            change,
            request.Cancel
        );
        await Answer.DocumentAsync(request, 200, projected.Read(stored.ToDocument()), media.Format);

        Func<JsonObject?, ValueTask<JsonObject>> Replacing(JsonObject body)
        {
            WriteHandlers.CheckName(body, request.Info);
            return parent => new(Written(Existing(parent), body));
        }

        Func<JsonObject?, ValueTask<JsonObject>> Patching(PatchBody patch) =>
            parent =>
            {
                var live = scope.FromStorage(Existing(parent).DeepClone().AsObject());
                var value = patch.Apply(projected.Read(live), kind.Schema);
                if (!value.Has("spec", "replicas") && projected.MissingField(live) is { } missing)
                    throw StatusException.BadRequest($"the spec replicas field \"{missing}\" cannot be empty");
                WriteHandlers.Check(request, scope, kind, options, patch, value);
                return new(Written(Existing(parent), value));
            };

        // The parent's managedFields are the only ones there are: what is applied is applied to the parent's field.
        Func<JsonObject?, ValueTask<JsonObject>> Applying(PatchBody patch, JsonObject configuration)
        {
            // client-go's apply configuration of a Scale has no name.
            if (configuration.Name.Length == 0)
                configuration.Name = request.Info.Name;
            WriteHandlers.Check(request, scope, kind, options, patch, configuration);
            var ofParent = new JsonObject
            {
                ["apiVersion"] = scope.GroupVersion.ToString(),
                ["kind"] = scope.Definition.Kind,
                ["metadata"] = new JsonObject { ["name"] = request.Info.Name },
            };
            WriteHandlers.CopyPreconditions(configuration, ofParent);
            projected.WriteApplied(ofParent, configuration);
            var merge = writes.Merging(request, scope, options, ofParent);
            return async parent =>
            {
                var merged = scope.ToStorage(await merge(Existing(parent)));
                // A field released by its only owner becomes zero, not the parent's default.
                projected.Write(merged, projected.Read(merged));
                return merged;
            };
        }

        JsonObject Existing(JsonObject? parent) =>
            parent ?? throw StatusException.NotFound(scope.Definition.GroupResource, request.Info.Name);

        JsonObject Written(JsonObject parent, JsonObject value)
        {
            WriteHandlers.CopyPreconditions(value, parent);
            projected.Write(parent, value);
            return parent;
        }
    }

    private async Task CreateAsync(ApiRequest request, ResourceScope scope, Subresource subresource, ICreateSubresource created)
    {
        var media = MediaTypes.Negotiate(request.Http.Request, scope, shapes: false);
        var options = WriteOptions.Parse(request.Http.Request, "CreateOptions");
        var body = await ObjectBody.ReadAsync(request, BodyKind.BuiltIn(subresource.Kind, scope), options.FieldValidation);
        var write = new AdmissionAttributes(
            AdmissionOperation.Create,
            scope.Definition,
            WriteHandlers.RequestOf(request, scope, options),
            body,
            null
        );
        await admission.MutateAsync(write, request.Cancel);
        await admission.ValidateAsync(write, request.Cancel);
        var answer = await created.CreateAsync(write.Request, body, request.Cancel);
        await Answer.DocumentAsync(request, 201, answer, media.Format);
    }

    private static ResourceRequest RequestOf(ApiRequest request, ResourceScope scope) =>
        new(request.User, scope.Definition.Namespaced ? request.Info.Namespace : "", request.Info.Name)
        {
            Subresource = request.Info.Subresource,
            Warnings = request.Warnings,
            AuditAnnotations = request.AuditAnnotations,
            ApiVersion = scope.GroupVersion.ToString(),
            Permit = request.Permit,
            Waits = request.Waits,
        };
}
