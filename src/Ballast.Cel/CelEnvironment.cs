using Ballast.Cel.Checking;
using Ballast.Cel.Libraries;
using Ballast.Cel.Syntax;

namespace Ballast.Cel;

/// <summary>The variables, functions and types available to expressions. Immutable; start from <see cref="Kubernetes"/>.</summary>
/// <remarks>
/// The package <c>Cel</c> 0.3.3 has no type checker, no costs and none of Kubernetes' libraries, and cannot abort an evaluation. The parser
/// uses no library either, because upstream's error messages are part of the API.
/// </remarks>
public sealed class CelEnvironment
{
    private readonly Dictionary<string, List<Overload>> _functions;
    private readonly Dictionary<MacroKey, Macro> _macros;
    private readonly Dictionary<string, Declaration> _declarations;
    private readonly Dictionary<string, ObjectType> _objectTypes;

    internal CelEnvironment(params Library[] libraries)
    {
        _functions = libraries.SelectMany(l => l.Functions).GroupBy(f => f.Function).ToDictionary(g => g.Key, g => g.ToList());
        _macros = libraries.SelectMany(l => l.Macros).ToDictionary(m => m.Key, m => m.Macro);
        _declarations = libraries.SelectMany(l => l.Constants).ToDictionary(d => d.Name);
        _objectTypes = libraries.SelectMany(l => l.ObjectTypes).ToDictionary(t => t.Type.Name);
    }

    internal CelEnvironment(CelEnvironment other, params IEnumerable<Declaration> declarations)
    {
        _functions = other._functions;
        _macros = other._macros;
        _objectTypes = other._objectTypes;
        _declarations = new(other._declarations);
        foreach (var declaration in declarations)
            _declarations[declaration.Name] = declaration;
        Container = other.Container;
        HasUniformLiterals = other.HasUniformLiterals;
        IsChecked = other.IsChecked;
    }

    /// <summary>The base environment of Kubernetes 1.36.</summary>
    public static CelEnvironment Kubernetes { get; } = new([.. Libraries]);

    /// <summary>The base environment plus <c>Object{…}</c> and <c>JSONPatch{…}</c> for mutating admission policies.</summary>
    public static CelEnvironment Mutations => field ??= new([.. Libraries, MutationLibrary.Instance]);

    internal static IReadOnlyList<Library> Libraries =>
        [
            StandardLibrary.Instance,
            OptionalsLibrary.Instance,
            StringsLibrary.Instance,
            ListsLibrary.Instance,
            SetsLibrary.Instance,
            RegexLibrary.Instance,
            UrlLibrary.Instance,
            QuantityLibrary.Instance,
            NetworkLibrary.Instance,
            SemverLibrary.Instance,
            FormatLibrary.Instance,
            AuthorizerLibrary.Instance,
            TwoVariablesLibrary.Instance,
        ];

    /// <summary>The namespace in which names are resolved first.</summary>
    internal string Container { get; init; } = "";

    /// <summary>Whether list and map literals must be homogeneous.</summary>
    internal bool HasUniformLiterals { get; init; } = true;

    /// <summary>If false, type errors surface at run time.</summary>
    internal bool IsChecked { get; init; } = true;

    /// <summary>Returns a copy with one more variable.</summary>
    public CelEnvironment With(string variable, CelType type) => new(this, new Declaration(variable, type));

    /// <exception cref="CelCompilationException">The expression is invalid, or its types do not fit.</exception>
    public CelProgram Compile(string expression)
    {
        var source = new Source(expression);
        if (Parser.Parse(source, _macros) is not { } parsed)
            throw new CelCompilationException(source.ToString());
        Checker.Check(this, source, parsed);
        if (source.HasProblems && IsChecked)
            throw new CelCompilationException(source.ToString());
        return new(this, parsed);
    }

    internal Declaration? FindDeclaration(string name) => _declarations.GetValueOrDefault(name);

    internal IReadOnlyList<Overload>? FindFunction(string name) => _functions.GetValueOrDefault(name);

    internal ObjectType? FindObjectType(string name) =>
        _objectTypes.GetValueOrDefault(name)
        ?? (
            _objectTypes.GetValueOrDefault(name.Split('.')[0]) is { IsOpen: true } root
                ? root with
                {
                    Type = CelType.Object(name, root.Type.Fields),
                }
                : null
        );
}
