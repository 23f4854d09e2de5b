using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Serialization;
using k8s.Models;

namespace Ballast.Client;

/// <summary>The body of a patch. A <typeparamref name="T"/> leaves out its properties that are null, so only JSON can remove one.</summary>
public sealed record Patch<T>(string Json)
{
    public static implicit operator Patch<T>(string json) => new(json);

    public static implicit operator Patch<T>(JsonNode fields) => new(JsonCodec.Api.Serialize(fields));

    public static implicit operator Patch<T>(T fields) => new(JsonCodec.Api.Serialize(fields));
}

public static class MetadataPatch
{
    /// <summary>A merge patch of the fields that are not null, for an object of any kind.</summary>
    public static JsonObject AsPatch(this V1ObjectMeta metadata) => new() { ["metadata"] = JsonCodec.Api.SerializeToNode(metadata) };
}
