using Ballast.Cel.Syntax;

namespace Ballast.Cel.Libraries;

/// <summary>The macro <c>cel.bind(name, value, expression)</c>, which gives a value a name.</summary>
internal static class BindingsLibrary
{
    public static Library Instance { get; } = new() { Macros = [(new("bind", 3, true), Bind)] };

    private static Binding? Bind(int at, Expression? target, Expression[] arguments) =>
        target is Identifier { Name: "cel" }
            ? new(at, Macros.Name(arguments[0], "cel.bind() variable names must be simple identifiers"), arguments[1], arguments[2])
            : null;
}
