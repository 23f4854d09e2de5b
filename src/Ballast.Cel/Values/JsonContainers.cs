using System.Text.Json;

namespace Ballast.Cel.Values;

/// <summary>A stored object whose fields a schema names. A field that is null is not set.</summary>
internal sealed class JsonObject(JsonElement json, CelType type) : CelObject
{
    private readonly JsonFields _fields = new(json);

    public override CelType Type => type;

    public override CelType RuntimeType => CelTypes.AnyMap;

    public override bool TryGet(string field, out CelValue value)
    {
        value = default;
        return type.Fields.TryGetValue(field, out var declared)
            && _fields.TryRead(NameInJson(field), declared, out value)
            && value.Kind != CelKind.Null;
    }

    /// <summary>Also compares fields that the schema does not declare.</summary>
    public override bool Equals(CelObject other)
    {
        if (other is not JsonObject theirs)
            return base.Equals(other);
        if (_fields.Count != theirs._fields.Count)
            return false;
        var declared = type.Fields.Keys.ToLookup(NameInJson);
        foreach (var name in _fields.Names)
        {
            if (!_fields.TryGet(name, out var ours) || !theirs._fields.TryGet(name, out var other1))
                return false;
            var isEqual = declared[name].FirstOrDefault() is { } field
                ? JsonValues.Read(ours, type.Fields[field]).Equals(JsonValues.Read(other1, type.Fields[field]))
                : JsonElement.DeepEquals(ours, other1);
            if (!isEqual)
                return false;
        }
        return true;
    }

    private string NameInJson(string field) => type.Shape?.FieldNames.GetValueOrDefault(field) ?? field;
}

/// <summary>A stored object as a map.</summary>
internal sealed class JsonMap(JsonElement json, CelType valueType) : CelMap
{
    private readonly JsonFields _fields = new(json);

    public override int Count => _fields.Count;

    public override IEnumerable<CelValue> Keys => _fields.Names.Select(CelValue.Of);

    public override bool TryGet(CelValue key, out CelValue value)
    {
        value = default;
        return key.Kind == CelKind.String && _fields.TryRead(key.AsString, valueType, out value);
    }
}

/// <summary>
/// A list that a schema may call a set or a map: two of those are equal whatever their order, and <c>+</c> adds what is new, and replaces
/// what has the same keys.
/// </summary>
internal sealed class JsonList : CelList
{
    private readonly CelType _type;
    private readonly JsonElement _json;
    private CelValue[]? _elements;

    public JsonList(JsonElement json, CelType type)
    {
        _json = json;
        _type = type;
        Count = json.GetArrayLength();
    }

    private JsonList(CelValue[] elements, CelType type)
    {
        _elements = elements;
        _type = type;
        Count = elements.Length;
    }

    public override int Count { get; }

    public override CelValue this[int index] => Elements[index];

    private CelValue[] Elements => _elements ??= [.. _json.EnumerateArray().Select(e => JsonValues.Read(e, _type.Parameters[0]))];

    private bool HasOrder => _type.Shape?.ListType is not ("set" or "map");

    public override bool Equals(CelList other)
    {
        if (HasOrder || Count != other.Count)
            return base.Equals(other);
        var ours = new Dictionary<CelValue, CelValue>();
        foreach (var element in this)
            ours[KeyOf(element)] = element;
        // Each of ours matches once, or [a, b] would equal [a, a]. A list with duplicates still equals itself.
        return other.All(theirs => ours.Remove(KeyOf(theirs), out var found) && found.Equals(theirs)) || base.Equals(other);
    }

    public override CelList Concat(CelList other)
    {
        if (HasOrder)
            return base.Concat(other);
        var elements = new List<CelValue>(this);
        var positions = new Dictionary<CelValue, int>();
        for (var i = 0; i < Count; i++)
            positions[KeyOf(elements[i])] = i;
        foreach (var element in other)
            if (positions.TryGetValue(KeyOf(element), out var position))
                elements[position] = element;
            else
            {
                positions[KeyOf(element)] = elements.Count;
                elements.Add(element);
            }
        return new JsonList([.. elements], _type);
    }

    private CelValue KeyOf(CelValue element) =>
        _type.Shape!.ListType == "set" || element.Kind is not (CelKind.Object or CelKind.Map)
            ? element
            : CelValue.Of(CelList.Of([.. _type.Shape.ListMapKeys.Select(key => Part(element, key))]));

    private static CelValue Part(CelValue element, string key) =>
        element.Kind == CelKind.Object
            ? (element.AsObject.TryGet(key, out var field) ? field : CelValue.Null)
            : (element.AsMap.TryGet(CelValue.Of(key), out var entry) ? entry : CelValue.Null);
}
