using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Schemas;
using Ballast.ApiServer.Registry;

namespace Ballast.ApiServer.CustomResources;

/// <summary>Stored objects may predate the current schema.</summary>
internal static class StoredForm
{
    /// <summary>
    /// Converts <paramref name="stored"/> to what clients see: without the fields that the schema does not know, and with its defaults.
    /// </summary>
    public static void BringUpToDate(JsonObject stored, Schema schema)
    {
        DocumentTypes.Repair(stored, schema);
        _ = UnknownFields.Prune(stored, schema);
        SchemaDefaults.Apply(stored, schema);
    }
}
