namespace Ballast.Cel;

/// <summary>A value with declared fields, which may be made when they are asked for.</summary>
public abstract class CelObject
{
    public abstract CelType Type { get; }

    /// <summary>What <c>type(x)</c> says.</summary>
    public virtual CelType RuntimeType => Type;

    /// <summary>Whether the field is set: what <c>has()</c> says.</summary>
    public abstract bool TryGet(string field, out CelValue value);

    /// <summary>What selecting the field says.</summary>
    public virtual CelValue Get(string field) => TryGet(field, out var value) ? value : CelValue.Error($"no such key: {field}");

    /// <summary>What <c>==</c> says: of the same type, with the same fields set to equal values.</summary>
    public virtual bool Equals(CelObject other)
    {
        if (!Type.Equals(other.Type))
            return false;
        foreach (var field in Type.Fields.Keys)
        {
            var isSet = TryGet(field, out var ours);
            if (isSet != other.TryGet(field, out var theirs) || (isSet && !ours.Equals(theirs)))
                return false;
        }
        return true;
    }

    public sealed override bool Equals(object? obj) => obj is CelObject other && Equals(other);

    public sealed override int GetHashCode() => Type.GetHashCode();
}

/// <summary>A value that only functions look into. Two are equal where <see cref="object.Equals(object)"/> says so.</summary>
public abstract class CelOpaque
{
    public abstract CelType Type { get; }

    /// <summary>For messages, and for <c>string(x)</c> if a library allows it.</summary>
    public abstract override string ToString();
}
