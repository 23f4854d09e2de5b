using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Apply;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;

namespace Ballast.ApiServer.Registry;

/// <summary>Converts the objects of one request, built-in or custom.</summary>
internal sealed class VersionConverter(
    ResourceDefinition definition,
    IResourceCatalog catalog,
    ResourceRequest request,
    CancellationToken cancel
) : IVersionConverter
{
    public Schema? SchemaOf(string apiVersion)
    {
        if (definition.Conversion is not { } custom)
            return BuiltIn(apiVersion)?.Schema ?? (IsStored(apiVersion) ? definition.Versions[0].Schema : null);
        return apiVersion.Split('/') is [var group, var version] && group == definition.Group ? custom.SchemaOf(version) : null;
    }

    public async Task<IReadOnlyList<JsonObject>> ConvertAsync(IReadOnlyList<JsonObject> documents, string apiVersion)
    {
        if (definition.Conversion is not { } custom)
            return [.. documents.Select(document => Convert(document, apiVersion))];
        var conversion = custom.ConvertAsync(
            [.. documents.Select(d => d.DeepClone().AsObject())],
            GroupVersion.Parse(apiVersion).Version,
            cancel
        );
        return await ExternalWaits.WaitAsync(request, conversion, cancel);
    }

    private JsonObject Convert(JsonObject document, string apiVersion)
    {
        var copy = document.DeepClone().AsObject();
        if (document.ApiVersion == apiVersion)
            return copy;
        var stored = BuiltIn(document.ApiVersion)?.ToStorage?.Invoke(copy) ?? copy;
        return BuiltIn(apiVersion)?.FromStorage?.Invoke(stored) ?? stored;
    }

    // A beta that is stored and no longer served has the fields of its v1.
    private bool IsStored(string apiVersion) =>
        GroupVersion.Parse(apiVersion) == new GroupVersion(definition.Group, definition.StorageVersion);

    // Through the catalog, because the other version of events is in another group.
    private ResourceVersion? BuiltIn(string apiVersion)
    {
        var version = GroupVersion.Parse(apiVersion);
        var other = catalog.Find(new GroupVersionResource(version.Group, version.Version, definition.Resource))?.Definition;
        return other?.StoragePrefix == definition.StoragePrefix ? other.Versions.First(v => v.Name == version.Version) : null;
    }
}
