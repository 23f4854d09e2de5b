using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using k8s;
using k8s.Models;

namespace Ballast.ApiMachinery.Serialization;

/// <summary><see cref="JsonSerializer"/> with one set of options. It uses no reflection, so it knows only <see cref="GeneratedTypes"/>.</summary>
public sealed class JsonCodec
{
    /// <summary>A custom resource, and the fields in its <c>managedFields</c>, nest deeper than the serializer's limit of 64.</summary>
    public const int ApiDepth = 1000;

    public JsonCodec(JsonSerializerOptions options)
    {
        options.TypeInfoResolver = GeneratedTypes.Resolver;
        options.MakeReadOnly();
        Options = options;
    }

    /// <summary>With the names that the properties have.</summary>
    public static JsonCodec Default { get; } = new(new());

    /// <summary>With names in camel case.</summary>
    public static JsonCodec Web { get; } = new(new(JsonSerializerDefaults.Web));

    /// <summary>As the Kubernetes API speaks it.</summary>
    public static JsonCodec Api =>
        field ??= new(
            new()
            {
                PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
                DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
                MaxDepth = ApiDepth,
                Converters =
                {
                    new KubernetesJson.Iso8601TimeSpanConverter(),
                    new KubernetesJson.KubernetesDateTimeConverter(),
                    new KubernetesJson.KubernetesDateTimeOffsetConverter(),
                    new V1Status.V1StatusObjectViewConverter(),
                },
            }
        );

    public JsonSerializerOptions Options { get; }

    /// <summary>Writes the names of an enum's values, and not their numbers.</summary>
    public static JsonConverter CamelCase<TEnum>()
        where TEnum : struct, Enum => new JsonStringEnumConverter<TEnum>(JsonNamingPolicy.CamelCase);

    /// <exception cref="NotSupportedException">No project's <c>JsonTypes</c> lists it.</exception>
    public JsonTypeInfo<T> TypeInfo<T>() => Options.GetTypeInfo<T>();

    public string Serialize<T>(T value) => JsonSerializer.Serialize(value, TypeInfo<T>());

    public byte[] SerializeToUtf8Bytes<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, TypeInfo<T>());

    public JsonNode? SerializeToNode<T>(T value) => JsonSerializer.SerializeToNode(value, TypeInfo<T>());

    public JsonElement SerializeToElement<T>(T value) => JsonSerializer.SerializeToElement(value, TypeInfo<T>());

    public T? Deserialize<T>(string json) => JsonSerializer.Deserialize(json, TypeInfo<T>());

    public T? Deserialize<T>(ReadOnlySpan<byte> json) => JsonSerializer.Deserialize(json, TypeInfo<T>());

    public T? Deserialize<T>(Stream json) => JsonSerializer.Deserialize(json, TypeInfo<T>());

    public T? Deserialize<T>(JsonNode? json) => json.Deserialize(TypeInfo<T>());
}
