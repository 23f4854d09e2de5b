using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Storage;
using Ballast.ComponentBase.Serving;
using Microsoft.AspNetCore.Http;

namespace Ballast.ApiServer.Handlers;

/// <summary>
/// Deletes an object that cannot be decrypted or decoded (KEP-3926). Finalizers, preconditions and admission would need its content, so
/// there are none.
/// </summary>
internal static class UnsafeDeletion
{
    private const string Option = "ignoreStoreReadErrorWithClusterBreakingPotential";

    private static readonly string[] Excluded = ["propagationPolicy", "orphanDependents", "gracePeriodSeconds", "preconditions"];

    /// <param name="options">The DeleteOptions in the body; null if they are in the query.</param>
    public static bool IsAsked(HttpRequest request, JsonObject? options) =>
        (options is null ? request.Query.Flag(Option) : options.BoolAt(Option)) == true;

    public static StatusException Refusal(string why) =>
        StatusException.Invalid(new("meta.k8s.io", "DeleteOptions"), "", [FieldError.Invalid(FieldPath.Of(Option), true, why)]);

    /// <exception cref="StatusException">The object can be read, or does not exist.</exception>
    public static async Task RunAsync(ApiRequest request, ResourceScope scope, JsonObject? options, bool dryRun)
    {
        if (Excluded.FirstOrDefault(o => options is null ? request.Http.Request.Query.ContainsKey(o) : options[o] is not null) is { } other)
            throw Refusal($"cannot be set together with .{other}");
        request.AuditAnnotations?.Add("apiserver.k8s.io/unsafe-delete-ignore-read-error", "");
        await request.Authorize("unsafe-delete-ignore-read-errors");
        var objects = scope.Store.Objects;
        var key = scope.KeyOf(request.Info);
        var resource = scope.Definition.GroupResource;
        try
        {
            throw await objects.GetAsync(key, ReadConsistency.Linearizable, request.Cancel) is null
                ? StatusException.NotFound(resource, request.Info.Name)
                : StatusException.Conflict(resource, request.Info.Name, $"the object can be read: delete it without {Option}");
        }
        catch (StorageException unreadable) when (unreadable.Error == StorageError.Corrupt)
        {
            // Only that value: another may have replaced it since.
            if (!dryRun)
                await objects.DeleteAsync(key, unreadable.Version, request.Cancel);
        }
    }
}
