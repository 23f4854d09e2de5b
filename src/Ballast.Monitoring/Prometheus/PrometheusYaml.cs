using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Ballast.ApiMachinery.Serialization;
using Ballast.ApiMachinery.Yaml;

namespace Ballast.Monitoring.Prometheus;

/// <summary>YAML with Prometheus' spelling of keys.</summary>
internal static class PrometheusYaml
{
    private static readonly JsonCodec Json = new(
        new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower, UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow }
    );

    public static T Read<T>(TextReader text) => Json.Deserialize<T>(YamlDocument.ParseAll(text.ReadToEnd())[0].Value)!;

    public static JsonNode Fields<T>(T value) => Json.SerializeToNode(value)!;

    /// <summary>Without the fields that are null or empty.</summary>
    public static string Write<T>(T document) => YamlWriter.Write(Pruned(Fields(document))!, sortsKeys: false);

    private static JsonNode? Pruned(JsonNode? node) =>
        node switch
        {
            JsonObject map => new JsonObject(
                map.Where(field => field.Value is not (null or JsonArray { Count: 0 } or JsonObject { Count: 0 }))
                    .Select(field => KeyValuePair.Create(field.Key, Pruned(field.Value)))
            ),
            JsonArray list => new JsonArray([.. list.Select(Pruned)]),
            _ => node?.DeepClone(),
        };
}
