using Ballast.Cel.Values;

namespace Ballast.Cel.Evaluation;

/// <summary><c>a.b</c>. The result is optional if the operand is.</summary>
internal sealed class SelectNode(Node operand, string field) : Node
{
    private readonly CelValue _key = CelValue.Of(field);

    public override CelValue Evaluate(Run run)
    {
        var value = operand.Evaluate(run);
        run.Charge(1);
        return value.Kind switch
        {
            CelKind.Object => value.AsObject.Get(field),
            CelKind.Map => value.AsMap.TryGet(_key, out var found) ? found : CelValue.Error($"no such key: {field}"),
            CelKind.Error => value,
            CelKind.Opaque when value.AsOpaque is CelOptional optional => Access.Optional(optional, _key),
            CelKind.List => NoSuchOverload,
            _ => CelValue.Error($"no such key: {field}"),
        };
    }
}

/// <summary><c>has(a.b)</c>. As in cel-go, null and scalars have no fields, which is no error.</summary>
internal sealed class HasNode(Node operand, string field) : Node
{
    private readonly CelValue _key = CelValue.Of(field);

    public override CelValue Evaluate(Run run)
    {
        var value = operand.Evaluate(run);
        if (value is { Kind: CelKind.Opaque, AsOpaque: CelOptional optional })
        {
            if (!optional.HasValue)
                return CelValue.False;
            value = optional.Value;
        }
        return value.IsError ? value
            : value.Kind == CelKind.Object && !value.AsObject.Type.Fields.ContainsKey(field) ? CelValue.Error($"no such field: {field}")
            : value.Kind != CelKind.List ? CelValue.Of(Access.TryGet(value, _key, out _))
            : NoSuchOverload;
    }
}

/// <summary><c>a[b]</c>. The result is optional if the operand is.</summary>
internal sealed class IndexNode(Node operand, Node index) : Node
{
    public override CelValue Evaluate(Run run)
    {
        var value = operand.Evaluate(run);
        var key = index.Evaluate(run);
        run.Charge(1);
        if (value.IsError)
            return value;
        if (key.IsError)
            return key;
        if (value is { Kind: CelKind.Opaque, AsOpaque: CelOptional optional })
            return Access.Optional(optional, key);
        if (Access.TryGet(value, key, out var found))
            return found;
        return value.Kind switch
        {
            CelKind.Map or CelKind.Object => CelValue.Error($"no such key: {key}"),
            CelKind.List when Access.ListIndex(key) is { } at => CelValue.Error($"index out of bounds: {at}"),
            _ => NoSuchOverload,
        };
    }
}

/// <summary><c>a.?b</c> and <c>a[?b]</c></summary>
internal sealed class OptionalAccessNode(Node operand, Node index) : Node
{
    public override CelValue Evaluate(Run run)
    {
        var value = operand.Evaluate(run);
        var key = index.Evaluate(run);
        run.Charge(1);
        return value.IsError ? value
            : key.IsError ? key
            : value is { Kind: CelKind.Opaque, AsOpaque: CelOptional optional } ? Access.Optional(optional, key)
            : Access.Optional(value, key);
    }
}

/// <summary>Element and field access for lists, maps and objects.</summary>
internal static class Access
{
    public static CelValue Optional(CelOptional holder, CelValue key) => holder.HasValue ? Optional(holder.Value, key) : CelOptional.None;

    public static CelValue Optional(CelValue value, CelValue key) =>
        TryGet(value, key, out var found) ? CelOptional.Of(found)
        : value.Kind != CelKind.List || ListIndex(key) is not null ? CelOptional.None
        : CelValue.Error("no such overload");

    public static bool TryGet(CelValue value, CelValue key, out CelValue found)
    {
        switch (value.Kind)
        {
            case CelKind.Map:
                return value.AsMap.TryGet(key, out found);
            case CelKind.Object when key.Kind == CelKind.String:
                return value.AsObject.TryGet(key.AsString, out found);
            case CelKind.List when ListIndex(key) is { } at && at >= 0 && at < value.AsList.Count:
                found = value.AsList[(int)at];
                return true;
            default:
                found = default;
                return false;
        }
    }

    /// <summary>Any whole number will do.</summary>
    public static long? ListIndex(CelValue key) =>
        key.Kind switch
        {
            CelKind.Int => key.AsInt,
            CelKind.Uint => key.AsUint > long.MaxValue ? long.MaxValue : (long)key.AsUint,
            CelKind.Double when Numbers.ToInt(key.AsDouble) is { } whole && whole == key.AsDouble => whole,
            _ => null,
        };
}
