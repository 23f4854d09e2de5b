using System.Text.Json.Nodes;

namespace Ballast.ApiMachinery.Serialization;

public static class NodeConversions
{
    public static JsonArray ToJsonArray(this IEnumerable<string> texts) => new([.. texts.Select(text => (JsonNode)text)]);

    /// <summary>As a model of the client package.</summary>
    public static T? ToModel<T>(this JsonNode? document) => JsonCodec.Default.Deserialize<T>(document);
}
