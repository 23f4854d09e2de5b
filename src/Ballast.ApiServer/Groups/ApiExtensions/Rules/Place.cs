using System.Text.Json;
using Ballast.ApiMachinery.Schemas;
using Ballast.ApiMachinery.Validation;

namespace Ballast.ApiServer.Groups.ApiExtensions.Rules;

/// <summary>A value in an object, paired with its value before the update.</summary>
internal sealed class Place
{
    private const int FewFields = 16;

    private readonly Place? _around;
    private readonly JsonElement? _before;

    /// <summary>Items identified only by position are correlated for ratcheting, but not for <c>oldSelf</c>.</summary>
    private readonly bool _isComparable;
    private bool? _isUnchanged;
    private Dictionary<string, JsonElement>? _fieldsBefore;

    /// <param name="value">The object, or a part of one.</param>
    /// <param name="before">The old value; null if it is new.</param>
    /// <param name="path">The value's path.</param>
    public Place(JsonElement value, JsonElement? before, FieldPath path)
        : this(value, before, path, isComparable: true, null) { }

    private Place(JsonElement value, JsonElement? before, FieldPath path, bool isComparable, Place? around)
    {
        Value = value;
        _before = before;
        Path = path;
        _isComparable = isComparable;
        _around = around;
    }

    public JsonElement Value { get; }

    public FieldPath Path { get; }

    /// <summary>The value of <c>oldSelf</c>; null if there is none.</summary>
    public JsonElement? Before => _isComparable && _before is { ValueKind: not JsonValueKind.Null } ? _before : null;

    /// <summary>The value is unchanged or, if it cannot be correlated, its enclosing value is.</summary>
    public bool IsUnchanged =>
        _isUnchanged ??= _before is { } before ? JsonElement.DeepEquals(Value, before) : _around is { IsUnchanged: true };

    /// <param name="field">A field of this object value.</param>
    /// <param name="isKey">In a map: paths have it in brackets.</param>
    public Place Field(JsonProperty field, bool isKey) =>
        new(field.Value, FieldBefore(field.Name), isKey ? Path.Key(field.Name) : Path.Child(field.Name), _isComparable, this);

    public IEnumerable<Place> Items(Schema list)
    {
        JsonElement[] before =
            _before is { ValueKind: JsonValueKind.Array } items && list.ListType is null or "map" ? [.. items.EnumerateArray()] : [];
        if (list.ListType is null)
            return Value.EnumerateArray().Select((item, i) => Item(item, i, i < before.Length ? before[i] : null, isComparable: false));
        var known = new Dictionary<string, JsonElement>(before.Length);
        foreach (var item in before)
            if (Identity(item, list) is { } identity)
                _ = known.TryAdd(identity, item);
        return Value
            .EnumerateArray()
            .Select((item, i) => Item(item, i, Find(known, known.Count > 0 ? Identity(item, list) : null), _isComparable));
    }

    private Place Item(JsonElement item, int index, JsonElement? before, bool isComparable) =>
        new(item, before, Path.Index(index), isComparable, this);

    private static JsonElement? Find(Dictionary<string, JsonElement> known, string? name) =>
        name is not null && known.TryGetValue(name, out var found) ? found : null;

    private JsonElement? FieldBefore(string name)
    {
        if (_before is not { ValueKind: JsonValueKind.Object } before)
            return null;
        if (before.GetPropertyCount() <= FewFields)
            return before.TryGetProperty(name, out var field) ? field : null;
        _fieldsBefore ??= before.EnumerateObject().ToDictionary(f => f.Name, f => f.Value);
        return Find(_fieldsBefore, name);
    }

    /// <summary>The identity of a list map item; null if it lacks a key.</summary>
    private static string? Identity(JsonElement item, Schema list)
    {
        if (item.ValueKind != JsonValueKind.Object)
            return null;
        var keys = new string[list.ListMapKeys.Count];
        for (var i = 0; i < keys.Length; i++)
        {
            if (!item.TryGetProperty(list.ListMapKeys[i], out var key))
                return null;
            keys[i] = key.GetRawText();
        }
        return string.Join(',', keys);
    }
}
