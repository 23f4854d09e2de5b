using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Apply;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;
using Ballast.ApiServer.Storage;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Registry;

/// <summary>Keeps <c>metadata.managedFields</c> on every write but an apply or a restore, which bring their own.</summary>
internal sealed class FieldOwnership(ResourceDefinition definition, IResourceCatalog catalog, TimeProvider time, ILogger log)
{
    private static readonly FieldSet Status = FieldSet.Of("status");
    private static readonly FieldSet Metadata = FieldSet.Of("metadata");

    /// <param name="request">The request that makes the write.</param>
    /// <param name="old">The object before; null on creation.</param>
    /// <param name="document">The object as the client wants it, with its defaults.</param>
    /// <param name="cancel">Ends the wait for a conversion webhook.</param>
    public async ValueTask TrackAsync(ResourceRequest request, JsonObject? old, JsonObject document, CancellationToken cancel)
    {
        if (request.IsApply || request.Restoration is not null)
            return;
        ObjectMetadata.RemoveEmptyOwnable(document);
        var stored = document.ApiVersion;
        var spoken = request.ApiVersion != stored && Serves(request.ApiVersion) ? request.ApiVersion : stored;
        var version = GroupVersion.Parse(stored);
        // The stored form may be another group's (events); else it is one of the definition's versions.
        var schema = SchemaCatalog.BuiltIn.Find(version.WithKind(document.Kind))
            ?? (definition.Versions.FirstOrDefault(v => v.Name == version.Version) ?? definition.Versions[0]).Schema;
        var manager = new FieldManager(request.FieldManager, spoken, time.GetUtcNow())
        {
            Subresource = request.Subresource,
            Ignored = NotWrittenBy(request.Subresource, definition, schema),
        };
        ConvertedChange? converted = null;
        try
        {
            if (spoken != stored || ConvertedChange.IsNeeded(old, stored))
                converted = await ConvertedChange.OfUpdateAsync(
                    old,
                    document,
                    manager,
                    new VersionConverter(definition, catalog, request, cancel)
                );
        }
        catch (StorageException failure)
        {
            // The storage version must stay writable while the webhook is down.
            log.LogWarning(
                "The managedFields of {Resource} are updated without conversion: {Error}",
                definition.GroupResource,
                failure.Message
            );
        }
        ManagedFields.TrackUpdate(old, document, manager, schema, converted);
    }

    /// <summary>
    /// The fields that a write through <paramref name="subresource"/> leaves as they are, whatever the client sends:
    /// upstream's reset fields.
    /// </summary>
    public static FieldSet NotWrittenBy(string subresource, ResourceDefinition definition, Schema schema) =>
        subresource switch
        {
            "" => definition.Subresources.ContainsKey("status") ? Status : FieldSet.Empty,
            "status" => schema
                .Properties.Keys.Union(["spec"])
                .Where(field => field is not ("status" or "metadata"))
                .Aggregate(IsCustom(definition) ? Metadata : LeftByStatus(definition), (set, field) => set.Union(FieldSet.Of(field))),
            // Parts of a pod's spec.
            "resize" or "ephemeralcontainers" => Status.Union(Metadata),
            "approval" => FieldSet.Of("spec").Union(FieldSet.Of("status", "certificate")),
            "finalize" => Status,
            _ => FieldSet.Empty,
        };

    private static FieldSet LeftByStatus(ResourceDefinition definition) =>
        definition.Subresources.GetValueOrDefault("status")?.Handler is FieldSubresource { Strategy: StatusStrategy status }
            ? status.KeptMetadata.Aggregate(status.Unowned, (set, field) => set.Union(FieldSet.Of("metadata", field)))
            : FieldSet.Empty;

    private bool Serves(string apiVersion) =>
        definition.Versions.Any(v => new GroupVersion(definition.Group, v.Name).ToString() == apiVersion);

    private static bool IsCustom(ResourceDefinition definition) => definition.Versions[0].CustomSchema is not null;
}
