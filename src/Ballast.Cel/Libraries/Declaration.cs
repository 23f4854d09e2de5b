namespace Ballast.Cel.Libraries;

/// <summary>
/// What a name stands for: a variable, or a constant such as the type <c>int</c>. Each declaration is its own, equal to no other.
/// </summary>
internal sealed class Declaration(string name, CelType type, CelValue? constant = null)
{
    public string Name => name;

    public CelType Type => type;

    public CelValue? Constant => constant;
}

/// <summary>A type whose objects expressions can make.</summary>
/// <param name="Type">With its fields.</param>
/// <param name="Create">Makes one of the fields that are set; an error where they do not do.</param>
internal sealed record ObjectType(CelType Type, Func<IReadOnlyDictionary<string, CelValue>, CelValue> Create)
{
    /// <summary>It takes any field, and so do the types below it, such as <c>Object.spec</c>.</summary>
    public bool IsOpen { get; init; }
}
