using System.Buffers;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;

namespace Ballast.ApiMachinery.Protobuf;

/// <summary>
/// Single objects in Kubernetes' protobuf form, as clients send them and etcd holds them: the four bytes <c>k8s\0</c>, then an envelope
/// with the kind and the message.
/// </summary>
public static class ProtobufObject
{
    public const string MediaType = "application/vnd.kubernetes.protobuf";

    /// <summary>What every such object starts with.</summary>
    public static ReadOnlySpan<byte> Magic => "k8s\0"u8;

    /// <summary>The document without its empty fields; <see cref="TypedForm"/> adds those that upstream's JSON shows.</summary>
    /// <exception cref="FormatException">Not in this form, or not of a built-in kind.</exception>
    /// <exception cref="StatusException">More values than <paramref name="count"/> allows.</exception>
    public static JsonObject Decode(ReadOnlySpan<byte> bytes, ValueCount? count = null) =>
        Decode(bytes, static (apiVersion, _) => apiVersion, count);

    /// <summary>Decodes it as the version that <paramref name="readAs"/> gives for its apiVersion and kind.</summary>
    internal static JsonObject Decode(ReadOnlySpan<byte> bytes, Func<string, string, string> readAs, ValueCount? count = null)
    {
        if (!bytes.StartsWith(Magic))
            throw new FormatException("provided data does not appear to be a protobuf message, expected prefix [107 56 115 0]");
        var envelope = bytes[Magic.Length..];
        var typeMeta = WireReader.BytesAt(envelope, 1);
        var kind = WireReader.TextAt(typeMeta, 2);
        var apiVersion = readAs(WireReader.TextAt(typeMeta, 1), kind);
        // DeleteOptions come with the apiVersion of whatever is deleted.
        var type =
            kind == "DeleteOptions"
                ? MessageType.Named("meta.v1.DeleteOptions")
                : MessageType.Of(GroupVersion.Parse(apiVersion).WithKind(kind));
        return type is null
            ? throw new FormatException($"no kind \"{kind}\" is registered for version \"{apiVersion}\" in protobuf")
            : new MessageDecoder(count).Decode(
                WireReader.BytesAt(envelope, 2),
                type,
                new() { ["kind"] = kind, ["apiVersion"] = apiVersion }
            );
    }

    /// <summary>Encodes a JSON object as the kind that it names. Null if that kind is not built in.</summary>
    public static ReadOnlyMemory<byte>? Encode(ReadOnlySpan<byte> json)
    {
        if (ProtobufKind.Find(KindOf(json)) is not { } kind)
            return null;
        var output = new ArrayBufferWriter<byte>(json.Length);
        kind.WriteObject(output, kind.Encode(json));
        return output.WrittenMemory;
    }

    private static GroupVersionKind KindOf(ReadOnlySpan<byte> json)
    {
        var apiVersion = "";
        var kind = "";
        var reader = new Utf8JsonReader(json, JsonText.StoredReader);
        reader.Read();
        while ((apiVersion.Length == 0 || kind.Length == 0) && reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            if (reader.ValueTextEquals("apiVersion"u8) && reader.Read())
                apiVersion = reader.GetString() ?? "";
            else if (reader.ValueTextEquals("kind"u8) && reader.Read())
                kind = reader.GetString() ?? "";
            else
                reader.Skip();
        }
        return GroupVersion.Parse(apiVersion).WithKind(kind);
    }
}
