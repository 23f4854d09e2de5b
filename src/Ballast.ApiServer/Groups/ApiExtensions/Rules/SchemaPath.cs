using System.Text.Json.Nodes;
using Ballast.ApiMachinery.JsonPaths;

namespace Ballast.ApiServer.Groups.ApiExtensions.Rules;

/// <summary>Where in a schema a path of field names leads, as CRDs write it: <c>.spec.replicas</c>, <c>.labels['a.b/c']</c>.</summary>
/// <param name="FieldPath">As errors name the field.</param>
/// <param name="Schema">The field's schema.</param>
internal sealed record SchemaPath(string FieldPath, JsonObject Schema)
{
    /// <summary>Null if the schema has no such field.</summary>
    public static SchemaPath? Find(JsonObject schema, string path)
    {
        if (!path.StartsWith('.') && !path.StartsWith('['))
            return null;
        if (!JsonPath.TryParse(path, out var parsed, out _) || parsed.Fields is not { Count: > 0 } names)
            return null;
        var at = ApiMachinery.Validation.FieldPath.Root;
        foreach (var name in names)
        {
            if (schema["properties"] is JsonObject properties)
            {
                if (properties[name] is not JsonObject property)
                    return null;
                schema = property;
                at = at.Child(name);
            }
            else if (schema["additionalProperties"] is JsonObject values)
            {
                schema = values;
                at = at.Key(name);
            }
            else
                return null;
        }
        return new(at.ToString(), schema);
    }
}
