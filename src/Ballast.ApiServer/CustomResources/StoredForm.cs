using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.CustomResources;

/// <summary>Stored objects may predate the current schema.</summary>
/// <param name="served">The schema of the version that clients see.</param>
/// <param name="stored">By version. Null if the objects come from a conversion webhook's cache, which has set their defaults.</param>
internal sealed class StoredForm(CustomSchema served, IReadOnlyDictionary<string, CustomSchema>? stored)
{
    /// <summary>Gives it the defaults of the version that it is stored in, and prunes what the served one does not know.</summary>
    public void BringUpToDate(JsonObject document)
    {
        DocumentTypes.Repair(document, served.Value);
        if (stored?.GetValueOrDefault(GroupVersion.Parse(document.ApiVersion).Version, served) is { } own)
            SchemaDefaults.Apply(document, own.Value);
        _ = UnknownFields.Prune(document, served.Value);
    }

    /// <summary>The defaults of a write. Those of an embedded resource's metadata may have unknown fields.</summary>
    public void Default(JsonObject document)
    {
        SchemaDefaults.Apply(document, served.Value);
        if (EmbeddedObjects.In(document, served.Value).Any())
            _ = UnknownFields.Prune(document, served.Value);
    }
}
