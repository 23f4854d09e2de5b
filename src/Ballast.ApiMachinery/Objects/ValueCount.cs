using System.Text.Json;
using System.Text.Json.Nodes;

namespace Ballast.ApiMachinery.Objects;

/// <summary>
/// Counts and limits the values in a request body. Its length says little about the memory that it takes: an empty container is two bytes
/// of protobuf, and more than a kilobyte once it has its defaults. All methods throw RequestEntityTooLarge beyond a limit.
/// </summary>
public sealed class ValueCount
{
    /// <summary>In the 1.5 MiB that etcd takes, this leaves six bytes for each value and its name.</summary>
    public const int MaxValues = 250_000;

    /// <summary>These get defaults and managed fields, as does a <c>null</c> in their place. It leaves 26 bytes for each.</summary>
    public const int MaxObjectsInLists = 60_000;

    private int _objectsInLists;

    public int Values { get; private set; }

    public void AddOne(bool isObjectInList = false)
    {
        if (++Values > MaxValues)
            throw TooMany($"{MaxValues} values");
        if (isObjectInList && ++_objectsInLists > MaxObjectsInLists)
            throw TooMany($"{MaxObjectsInLists} objects in lists");
    }

    /// <summary>Counts up to the first syntax error.</summary>
    public void AddJson(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, JsonText.SentReader);
        try
        {
            for (var previous = JsonTokenType.PropertyName; reader.Read(); previous = reader.TokenType)
                if (reader.TokenType is not (JsonTokenType.PropertyName or JsonTokenType.EndObject or JsonTokenType.EndArray))
                    AddOne(reader.TokenType is JsonTokenType.StartObject or JsonTokenType.Null && previous != JsonTokenType.PropertyName);
        }
        catch (JsonException)
        {
            // The parser stops at the same place, and reports it in upstream's words.
        }
    }

    public void AddTree(JsonNode? value, bool isItem = false)
    {
        AddOne(isItem && value is JsonObject or null);
        var children = (value as JsonObject)?.Count ?? (value as JsonArray)?.Count ?? 0;
        for (var i = 0; i < children; i++)
            AddTree(value![i], value is JsonArray);
    }

    private static StatusException TooMany(string limit) =>
        StatusException.RequestEntityTooLarge($"Request entity too large: limit is {limit}");
}
