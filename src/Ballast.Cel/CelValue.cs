using System.Runtime.InteropServices;
using System.Text.Json;
using Ballast.Cel.Evaluation;
using Ballast.Cel.Values;

namespace Ballast.Cel;

/// <summary>
/// A value of the expression language. Numbers, booleans, times and durations are held in place; the rest is a reference. Equality is the
/// language's: <c>1 == 1.0</c>, and <c>NaN</c> equals nothing.
/// </summary>
[StructLayout(LayoutKind.Auto)]
public readonly struct CelValue : IEquatable<CelValue>
{
    private readonly object? _reference;
    private readonly long _bits;
    private readonly int _nanoseconds;

    private CelValue(CelKind kind, long bits = 0, object? reference = null, int nanoseconds = 0)
    {
        Kind = kind;
        _bits = bits;
        _reference = reference;
        _nanoseconds = nanoseconds;
    }

    public static CelValue Null => default;
    public static CelValue True { get; } = new(CelKind.Bool, 1);
    public static CelValue False { get; } = new(CelKind.Bool);

    public CelKind Kind { get; }

    public bool IsError => Kind == CelKind.Error;

    internal bool IsTrue => Kind == CelKind.Bool && _bits != 0;

    internal bool IsFalse => Kind == CelKind.Bool && _bits == 0;

    internal bool IsNumber => Kind is CelKind.Int or CelKind.Uint or CelKind.Double;

    /// <exception cref="InvalidOperationException">The value is of another kind. Also applies to the accessors below.</exception>
    public bool AsBool => Bits(CelKind.Bool) != 0;

    public long AsInt => Bits(CelKind.Int);

    public ulong AsUint => (ulong)Bits(CelKind.Uint);

    public double AsDouble => BitConverter.Int64BitsToDouble(Bits(CelKind.Double));

    public string AsString => (string)Reference(CelKind.String);

    public ReadOnlyMemory<byte> AsBytes => (byte[])Reference(CelKind.Bytes);

    public CelTimestamp AsTimestamp => new(Bits(CelKind.Timestamp), _nanoseconds);

    /// <summary>In nanoseconds.</summary>
    public long AsDuration => Bits(CelKind.Duration);

    public CelList AsList => (CelList)Reference(CelKind.List);

    public CelMap AsMap => (CelMap)Reference(CelKind.Map);

    public CelObject AsObject => (CelObject)Reference(CelKind.Object);

    public CelOpaque AsOpaque => (CelOpaque)Reference(CelKind.Opaque);

    public CelType AsType => (CelType)Reference(CelKind.Type);

    /// <summary>What went wrong, in upstream's wording.</summary>
    public string AsError => (string)Reference(CelKind.Error);

    /// <summary>The result of <c>type(x)</c>.</summary>
    public CelType Type =>
        Kind switch
        {
            CelKind.Null => CelType.Null,
            CelKind.Bool => CelType.Bool,
            CelKind.Int => CelType.Int,
            CelKind.Uint => CelType.Uint,
            CelKind.Double => CelType.Double,
            CelKind.String => CelType.String,
            CelKind.Bytes => CelType.Bytes,
            CelKind.Timestamp => CelType.Timestamp,
            CelKind.Duration => CelType.Duration,
            CelKind.List => CelTypes.AnyList,
            CelKind.Map => CelTypes.AnyMap,
            CelKind.Object => AsObject.RuntimeType,
            CelKind.Opaque => AsOpaque.Type,
            CelKind.Type => CelType.Type,
            _ => CelType.Error,
        };

    public static CelValue Of(bool value) => value ? True : False;

    public static CelValue Of(long value) => new(CelKind.Int, value);

    public static CelValue Of(ulong value) => new(CelKind.Uint, (long)value);

    public static CelValue Of(double value) => new(CelKind.Double, BitConverter.DoubleToInt64Bits(value));

    public static CelValue Of(string value) => new(CelKind.String, 0, value);

    public static CelValue Of(byte[] value) => new(CelKind.Bytes, 0, value);

    public static CelValue Of(CelTimestamp value) => new(CelKind.Timestamp, value.Seconds, null, value.Nanoseconds);

    /// <summary>A value of type <see cref="CelType.Optional"/>; null is none.</summary>
    public static CelValue OfOptional(CelValue? value) => value is { } present ? CelOptional.Of(present) : CelOptional.None;

    public static CelValue OfDuration(long nanoseconds) => new(CelKind.Duration, nanoseconds);

    public static CelValue Of(CelList value) => new(CelKind.List, 0, value);

    public static CelValue Of(CelMap value) => new(CelKind.Map, 0, value);

    public static CelValue Of(CelObject value) => new(CelKind.Object, 0, value);

    public static CelValue Of(CelOpaque value) => new(CelKind.Opaque, 0, value);

    public static CelValue Of(CelType value) => new(CelKind.Type, 0, value);

    /// <summary>
    /// Stored JSON as a value of the type. Nothing is copied: the document has to stay as long as the value is used. One evaluation may
    /// use it at a time.
    /// </summary>
    public static CelValue Of(JsonElement json, CelType type) => JsonValues.Read(json, type);

    public static CelValue Error(string message) => new(CelKind.Error, 0, message);

    public static bool operator ==(CelValue left, CelValue right) => left.Equals(right);

    public static bool operator !=(CelValue left, CelValue right) => !left.Equals(right);

    public bool Equals(CelValue other)
    {
        Effort.Visit(this);
        if (Kind != other.Kind)
            return IsNumber && other.IsNumber && Numbers.Compare(this, other) == 0;
        return Kind switch
        {
            CelKind.Null => true,
            CelKind.Double => AsDouble == other.AsDouble,
            CelKind.String or CelKind.Error => string.Equals((string?)_reference, (string?)other._reference, StringComparison.Ordinal),
            CelKind.Bytes => AsBytes.Span.SequenceEqual(other.AsBytes.Span),
            CelKind.Timestamp => _bits == other._bits && _nanoseconds == other._nanoseconds,
            CelKind.List => AsList.Equals(other.AsList),
            CelKind.Map => AsMap.Equals(other.AsMap),
            CelKind.Object => AsObject.Equals(other.AsObject),
            CelKind.Opaque => AsOpaque.Equals(other.AsOpaque),
            // list(int) and list(string) are one type when the expression runs.
            CelKind.Type => AsType.Kind == other.AsType.Kind && AsType.Name == other.AsType.Name,
            _ => _bits == other._bits,
        };
    }

    public override bool Equals(object? obj) => obj is CelValue other && Equals(other);

    /// <summary>Equal numbers have the same hash, regardless of numeric type.</summary>
    public override int GetHashCode() =>
        Effort.Visit(this).Kind switch
        {
            CelKind.Int => _bits.GetHashCode(),
            CelKind.Uint => ((ulong)_bits).GetHashCode(),
            CelKind.Double => Numbers.ToInt(AsDouble) is { } whole && whole == AsDouble ? whole.GetHashCode()
            : Numbers.ToUint(AsDouble) is { } large && large == AsDouble ? large.GetHashCode()
            : AsDouble.GetHashCode(),
            CelKind.String => string.GetHashCode((string)_reference!, StringComparison.Ordinal),
            // Sets are equal in any order.
            CelKind.List => AsList.Aggregate(AsList.Count, (sum, element) => unchecked(sum + element.GetHashCode())),
            CelKind.Map => AsMap.Keys.Aggregate(AsMap.Count, (sum, key) => unchecked(sum + key.GetHashCode())),
            CelKind.Timestamp => HashCode.Combine(_bits, _nanoseconds),
            CelKind.Bool or CelKind.Duration => _bits.GetHashCode(),
            _ => Kind.GetHashCode(),
        };

    /// <summary>In CEL syntax, for messages and logs.</summary>
    public override string ToString() => ValueText.Of(this);

    private long Bits(CelKind kind) => Kind == kind ? _bits : throw Mistaken(kind);

    private object Reference(CelKind kind) => Kind == kind ? _reference! : throw Mistaken(kind);

    private InvalidOperationException Mistaken(CelKind kind) => new($"the value is a {Kind}, not a {kind}");
}
