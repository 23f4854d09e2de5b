namespace Ballast.Cel.Values;

/// <summary>What a schema says of a value beyond its type: how its JSON is read, and how large it can be.</summary>
internal sealed record JsonShape
{
    /// <summary>As <c>size()</c> says.</summary>
    public CelEstimate Size { get; init; }

    /// <summary>The shortest JSON there is: the shorter, the more of them fit into a request.</summary>
    public long MinJsonSize { get; init; }

    public bool IsNullable { get; init; }

    /// <summary>An int or a string: nothing else is one.</summary>
    public bool IsIntOrString { get; init; }

    /// <summary><c>set</c> or <c>map</c>: the order is irrelevant. Null for all other lists.</summary>
    public string? ListType { get; init; }

    /// <summary>By which elements of a map list are the same one, as expressions name them.</summary>
    public IReadOnlyList<string> ListMapKeys { get; init; } = [];

    /// <summary>Of an object: what its fields are called in JSON, where expressions have to name them otherwise.</summary>
    public IReadOnlyDictionary<string, string> FieldNames { get; init; } = new Dictionary<string, string>();
}
