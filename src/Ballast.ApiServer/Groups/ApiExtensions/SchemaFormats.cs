using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Schemas;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.ApiExtensions;

/// <summary>A format that Kubernetes does not know validates nothing. The author of a CRD is warned when they add one.</summary>
internal static class SchemaFormats
{
    public static IEnumerable<string> Warnings(JsonObject crd, JsonObject? old) =>
        Unrecognized(crd).Except(old is null ? [] : Unrecognized(old)).Select(format => $"unrecognized format \"{format}\"");

    private static List<string> Unrecognized(JsonObject crd)
    {
        var formats = new List<string>();
        foreach (var version in crd.Objects("spec", "versions"))
            _ = Field.Collect(version, v => Visit(v["schema"]["openAPIV3Schema"]));
        return formats;

        void Visit(Field schema)
        {
            if (schema["format"].Text is { Length: > 0 } format && !IsKnown(schema["type"].Text, format))
                formats.Add(format);
            foreach (var below in SchemaKeywords.Below(schema))
                Visit(below);
        }
    }

    private static bool IsKnown(string type, string format) =>
        type switch
        {
            "string" => StringFormats.Find(format) is not null,
            "integer" => format is "int32" or "int64",
            "number" => format is "float" or "double",
            _ => true,
        };
}
