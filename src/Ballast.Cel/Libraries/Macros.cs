using Ballast.Cel.Syntax;

namespace Ballast.Cel.Libraries;

/// <summary>The macros of the language, with one loop variable or two.</summary>
internal static class Macros
{
    /// <summary>No expression can write this name.</summary>
    private const string Result = "@result";

    public static IReadOnlyList<(MacroKey, Macro)> Standard { get; } =
    [
        (new("has", 1, false), Has),
        (new("all", 2, true), (at, range, a) => All(at, range!, Variables(a[0]), a[1])),
        (new("exists", 2, true), (at, range, a) => Exists(at, range!, Variables(a[0]), a[1])),
        (new("exists_one", 2, true), (at, range, a) => ExistsOne(at, range!, Variables(a[0]), a[1])),
        (new("existsOne", 2, true), (at, range, a) => ExistsOne(at, range!, Variables(a[0]), a[1])),
        (new("map", 2, true), (at, range, a) => List(at, range!, MapVariable(at, a[0]), null, a[1])),
        (new("map", 3, true), (at, range, a) => List(at, range!, MapVariable(at, a[0]), a[1], a[2])),
        (new("filter", 2, true), (at, range, a) =>
            List(at, range!, MapVariable(at, a[0]), a[1], new Identifier(a[0].Position, ((Identifier)a[0]).Name))
        ),
    ];

    public static IReadOnlyList<(MacroKey, Macro)> TwoVariables { get; } =
    [
        (new("all", 3, true), (at, range, a) => All(at, range!, Variables(a[0], a[1]), a[2])),
        (new("exists", 3, true), (at, range, a) => Exists(at, range!, Variables(a[0], a[1]), a[2])),
        (new("exists_one", 3, true), (at, range, a) => ExistsOne(at, range!, Variables(a[0], a[1]), a[2])),
        (new("existsOne", 3, true), (at, range, a) => ExistsOne(at, range!, Variables(a[0], a[1]), a[2])),
        (new("transformList", 3, true), (at, range, a) => List(at, range!, Variables(a[0], a[1]), null, a[2])),
        (new("transformList", 4, true), (at, range, a) => List(at, range!, Variables(a[0], a[1]), a[2], a[3])),
        (new("transformMap", 3, true), (at, range, a) => Map(at, range!, Variables(a[0], a[1]), null, a[2])),
        (new("transformMap", 4, true), (at, range, a) => Map(at, range!, Variables(a[0], a[1]), a[2], a[3])),
        (new("transformMapEntry", 3, true), (at, range, a) => Entries(at, range!, Variables(a[0], a[1]), null, a[2])),
        (new("transformMapEntry", 4, true), (at, range, a) => Entries(at, range!, Variables(a[0], a[1]), a[2], a[3])),
    ];

    public static string Name(Expression argument, string problem, int? position = null) =>
        argument is Identifier { Name: var name } && !name.StartsWith('.') && name != Result
            ? name
            : throw new MacroException(position ?? argument.Position, problem);

    private static (string First, string? Second) Variables(Expression first, Expression? second = null)
    {
        const string Problem = "argument must be a simple name";
        return (Name(first, Problem), second is null ? null : Name(second, Problem));
    }

    private static (string, string?) MapVariable(int position, Expression argument) =>
        (Name(argument, "argument is not an identifier", position), null);

    private static Selection Has(int position, Expression? target, Expression[] arguments) =>
        arguments[0] is Selection { IsTest: false } selection
            ? new(position, selection.Operand, selection.Field, isTest: true)
            : throw new MacroException(arguments[0].Position, "invalid argument to has() macro");

    private static Comprehension All(int at, Expression range, (string, string?) variables, Expression predicate) =>
        Loop(at, range, variables, Boolean(at, true), Continue(at, Accumulated(at)), Call(at, Operators.And, Accumulated(at), predicate));

    private static Comprehension Exists(int at, Expression range, (string, string?) variables, Expression predicate) =>
        Loop(
            at,
            range,
            variables,
            Boolean(at, false),
            Continue(at, Call(at, Operators.Not, Accumulated(at))),
            Call(at, Operators.Or, Accumulated(at), predicate)
        );

    private static Comprehension ExistsOne(int at, Expression range, (string, string?) variables, Expression predicate) =>
        Loop(
            at,
            range,
            variables,
            Number(at, 0),
            Boolean(at, true),
            Call(at, Operators.Conditional, predicate, Call(at, Operators.Add, Accumulated(at), Number(at, 1)), Accumulated(at)),
            Call(at, Operators.Equal, Accumulated(at), Number(at, 1))
        );

    private static Comprehension List(int at, Expression range, (string, string?) variables, Expression? filter, Expression element) =>
        Loop(
            at,
            range,
            variables,
            new ListLiteral(at),
            Boolean(at, true),
            If(at, filter, Call(at, Operators.Add, Accumulated(at), new ListLiteral(at, new Element(element, false))))
        );

    private static Comprehension Map(int at, Expression range, (string First, string?) variables, Expression? filter, Expression value) =>
        Loop(
            at,
            range,
            variables,
            new MapLiteral(at),
            Boolean(at, true),
            If(at, filter, Call(at, Operators.MapInsert, Accumulated(at), new Identifier(at, variables.First), value))
        );

    private static Comprehension Entries(int at, Expression range, (string, string?) variables, Expression? filter, Expression entries) =>
        Loop(
            at,
            range,
            variables,
            new MapLiteral(at),
            Boolean(at, true),
            If(at, filter, Call(at, Operators.MapInsert, Accumulated(at), entries))
        );

    private static Comprehension Loop(
        int at,
        Expression range,
        (string First, string? Second) variables,
        Expression start,
        Expression condition,
        Expression step,
        Expression? result = null
    ) =>
        new(at)
        {
            Range = range,
            Variable = variables.First,
            SecondVariable = variables.Second,
            Accumulator = Result,
            Start = start,
            Condition = condition,
            Step = step,
            Result = result ?? Accumulated(at),
        };

    private static Expression If(int at, Expression? filter, Expression step) =>
        filter is null ? step : Call(at, Operators.Conditional, filter, step, Accumulated(at));

    private static Call Continue(int at, Expression condition) => Call(at, Operators.NotStrictlyFalse, condition);

    private static Identifier Accumulated(int at) => new(at, Result);

    private static Literal Boolean(int at, bool value) => new(at, CelValue.Of(value));

    private static Literal Number(int at, long value) => new(at, CelValue.Of(value));

    private static Call Call(int at, string function, params Expression[] arguments) => new(at, function, null, arguments);
}
