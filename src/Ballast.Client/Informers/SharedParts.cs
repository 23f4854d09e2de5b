using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Ballast.ApiMachinery.Serialization;
using k8s.Models;

namespace Ballast.Client.Informers;

/// <summary>
/// Decodes objects so that fields whose JSON is the same are one instance. The pods of a workload differ in little more than their names,
/// so each costs a fraction, and what is shared is not decoded again. Thread-safe.
/// </summary>
/// <remarks>
/// Recent values are in a table of fixed size, where a new one displaces an old one. A value gets in when it is seen for the second time:
/// most are seen once, such as uids, or very often.
/// Fields are compared byte for byte, because whoever can write a pod could craft the collision of a hash. They are not dropped, because
/// controllers write back what they have cached. So nobody may change a cached object in place, at any depth.
/// </remarks>
internal sealed class SharedParts
{
    private const int Slots = 1 << 15;
    private const int LargestPart = 16 * 1024;

    private static readonly JsonSerializerOptions Options = new(JsonCodec.Api.Options)
    {
        TypeInfoResolver = JsonCodec.Api.Options.TypeInfoResolver!.WithAddedModifier(ShareFields),
    };

    // Weak, so that what deleted objects had does not outlive a full collection. That costs a few more copies of each value.
    private static readonly WeakReference<SharedParts?> Recent = new(null);

    // A converter gets a reader, which does not show the bytes that it reads.
    [ThreadStatic]
    private static (SharedParts? Parts, ArraySegment<byte> Json) _reading;

    private readonly int[] _seen = new int[Slots];
    private readonly Part?[] _parts = new Part?[Slots];

    public static T Read<T>(ArraySegment<byte> json)
    {
        if (!Recent.TryGetTarget(out var parts))
            Recent.SetTarget(parts = new());
        return (T)parts.Decode(json, Options.GetTypeInfo<T>())!;
    }

    private static void ShareFields(JsonTypeInfo type)
    {
        foreach (var field in type.Properties)
        {
            // An informer changes the metadata, so each object has its own.
            if (!field.PropertyType.IsValueType && field.PropertyType != typeof(V1ObjectMeta) && field.CustomConverter is null)
                field.CustomConverter = new Converter(field.PropertyType);
        }
    }

    private object? Decode(ArraySegment<byte> json, JsonTypeInfo type)
    {
        var outer = _reading;
        _reading = (this, json);
        try
        {
            return JsonSerializer.Deserialize(json, type);
        }
        finally
        {
            _reading = outer;
        }
    }

    private object? Share(ArraySegment<byte> json, JsonTypeInfo type)
    {
        if (json.Count > LargestPart)
            return Decode(json, type);
        var hashing = new HashCode();
        hashing.Add(type);
        hashing.AddBytes(json);
        var hash = hashing.ToHashCode();
        var slot = hash & (Slots - 1);
        if (Volatile.Read(ref _parts[slot]) is { } known && known.Type == type && json.AsSpan().SequenceEqual(known.Json))
            return known.Value;
        var value = Decode(json, type);
        if (_seen[slot] == hash)
            Volatile.Write(ref _parts[slot], new(type, [.. json], value));
        _seen[slot] = hash;
        return value;
    }

    private sealed record Part(JsonTypeInfo Type, byte[] Json, object? Value);

    private sealed class Converter(Type fieldType) : JsonConverter<object>
    {
        private JsonTypeInfo? _type;

        public override object? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            var start = (int)reader.TokenStartIndex;
            reader.Skip();
            var (parts, json) = _reading;
            return parts!.Share(json[start..(int)reader.BytesConsumed], _type ??= options.GetTypeInfo(fieldType));
        }

        public override void Write(Utf8JsonWriter writer, object value, JsonSerializerOptions options) => throw new NotSupportedException();
    }
}
