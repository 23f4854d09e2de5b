using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Serialization;
using k8s;
using k8s.Models;

namespace Ballast.Client;

/// <summary>One object of a list or a watch: usable, or with the reason why not.</summary>
/// <param name="Object">Null if it cannot be used.</param>
/// <param name="Metadata">The object's own; if even that cannot be decoded, its names, uid and resourceVersion.</param>
/// <param name="Fault">Why it cannot be used.</param>
internal readonly record struct Received<T>(T? Object, V1ObjectMeta Metadata, Exception? Fault)
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    public ObjectKey Key => ObjectKey.Of(Metadata);

    /// <summary>For callers that cannot skip an unusable object.</summary>
    /// <exception cref="JsonException">It cannot be decoded.</exception>
    public T Value => Object ?? throw new JsonException($"{typeof(T).Name} {Key} cannot be decoded: {Fault?.Message}", Fault);

    public static Received<T> From(ArraySegment<byte> json) => From(json, static bytes => Json.Read<T>(bytes));

    public static Received<T> From(ArraySegment<byte> json, Func<ArraySegment<byte>, T> read)
    {
        try
        {
            var item = read(WithoutNulls(json));
            return new(item, item.Metadata ?? throw new JsonException("it has no metadata"), null);
        }
        catch (Exception fault) // of any kind: the models' own converters throw what they like
        {
            var isMetadata = typeof(T) == typeof(PartialObjectMetadata);
            return new(null, isMetadata ? Identity(json) : Received<PartialObjectMetadata>.From(json).Metadata, fault);
        }
    }

    /// <remarks>
    /// Nulls in lists carry no meaning and no code expects them, so they are dropped. The server writes no whitespace, so a byte scan finds
    /// them all; a false match inside a string only costs time.
    /// </remarks>
    private static ArraySegment<byte> WithoutNulls(ArraySegment<byte> json)
    {
        if (json.AsSpan().IndexOf("[null"u8) < 0 && json.AsSpan().IndexOf(",null"u8) < 0)
            return json;
        var document = JsonNode.Parse(json, documentOptions: new() { MaxDepth = JsonCodec.ApiDepth });
        DropNulls(document);
        return Encoding.UTF8.GetBytes(document!.ToJsonString());
    }

    private static void DropNulls(JsonNode? node)
    {
        if (node is JsonArray list)
        {
            list.RemoveAll(element => element is null);
            foreach (var element in list)
                DropNulls(element);
        }
        else if (node is JsonObject fields)
        {
            foreach (var (_, value) in fields)
                DropNulls(value);
        }
    }

    private static V1ObjectMeta Identity(ArraySegment<byte> json)
    {
        var metadata = RawJson.Fields(RawJson.Fields(json).GetValueOrDefault("metadata"));
        return new()
        {
            Name = Text("name"),
            NamespaceProperty = Text("namespace"),
            Uid = Text("uid"),
            ResourceVersion = Text("resourceVersion"),
        };

        string Text(string field) => metadata.TryGetValue(field, out var value) ? JsonCodec.Default.Deserialize<string>(value) ?? "" : "";
    }
}
