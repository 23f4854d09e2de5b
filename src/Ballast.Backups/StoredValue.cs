using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Protobuf;

namespace Ballast.Backups;

/// <summary>What can be read from a value in etcd without an API server.</summary>
internal static class StoredValue
{
    /// <summary>The object, from JSON or protobuf. Null if the value is encrypted, or is something else.</summary>
    public static JsonObject? Parse(ReadOnlyMemory<byte> value)
    {
        try
        {
            return JsonNode.Parse(StoredJson.Of(value).Span, null, JsonText.Stored) as JsonObject;
        }
        catch (Exception other) when (other is JsonException or FormatException)
        {
            return null;
        }
    }

    /// <summary>The name of the key or KMS plugin in <c>k8s:enc:PROVIDER:VERSION:NAME:</c>. Null if the value is not encrypted.</summary>
    public static string? KeyNameOf(ReadOnlySpan<byte> value) =>
        value.StartsWith("k8s:enc:"u8)
            ? Encoding.UTF8.GetString(value[..Math.Min(value.Length, 256)]).Split(':').ElementAtOrDefault(4)
            : null;
}
