using Ballast.ApiMachinery.RegularExpressions;
using Ballast.Cel.Costs;
using Ballast.Cel.Evaluation;
using Ballast.Cel.Syntax;
using Ballast.Cel.Values;
using static Ballast.Cel.Libraries.Signatures;

namespace Ballast.Cel.Libraries;

/// <summary>What the language itself defines: operators, <c>size</c>, tests of strings, names of types, macros.</summary>
internal static class StandardLibrary
{
    public static Library Instance { get; } =
        new()
        {
            Macros = Macros.Standard,
            Functions =
            [
                .. Logic,
                .. Equality,
                .. Arithmetic.Functions,
                .. Order,
                .. Containers,
                .. Strings,
                .. Conversions.Functions,
                .. Moments.Functions,
            ],
            Constants =
            [
                Library.TypeName(CelType.Bool),
                Library.TypeName(CelType.Bytes),
                Library.TypeName(CelType.Double),
                Library.TypeName(CelType.Int),
                Library.TypeName(CelTypes.AnyList),
                Library.TypeName(CelTypes.AnyMap),
                Library.TypeName(CelType.Null),
                Library.TypeName(CelType.String),
                Library.TypeName(CelType.Type),
                Library.TypeName(CelType.Uint),
                Library.TypeName(CelType.Timestamp),
                Library.TypeName(CelType.Duration),
            ],
        };

    /// <summary>The first four are never called: they short-circuit.</summary>
    private static IEnumerable<Overload> Logic =>
        [
            Overload.Of(Operators.Conditional, "conditional", false, [CelType.Bool, T, T], T, a => a[0]),
            Global(Operators.And, "logical_and", CelType.Bool, CelType.Bool, CelType.Bool, (a, _) => a),
            Global(Operators.Or, "logical_or", CelType.Bool, CelType.Bool, CelType.Bool, (a, _) => a),
            Global(Operators.NotStrictlyFalse, "not_strictly_false", CelType.Bool, CelType.Bool, a => a),
            Global(Operators.Not, "logical_not", CelType.Bool, CelType.Bool, a => CelValue.Of(!a.AsBool)),
        ];

    private static IEnumerable<Overload> Equality =>
        [
            Global(Operators.Equal, "equals", T, T, CelType.Bool, (a, b) => CelValue.Of(a.Equals(b)), CallCost.Compare),
            Global(Operators.NotEqual, "not_equals", T, T, CelType.Bool, (a, b) => CelValue.Of(!a.Equals(b)), CallCost.Compare),
        ];

    private static IEnumerable<Overload> Order =>
        from operation in new (string Name, string Id, Func<int, bool> Holds)[]
        {
            (Operators.Less, "less", c => c < 0),
            (Operators.LessEqual, "less_equals", c => c <= 0),
            (Operators.Greater, "greater", c => c > 0),
            (Operators.GreaterEqual, "greater_equals", c => c >= 0),
        }
        from types in Ordering.Comparable
        select Global(
            operation.Name,
            $"{operation.Id}_{types.Id}",
            types.Left,
            types.Right,
            CelType.Bool,
            (a, b) => CelValue.Of(Ordering.Compare(a, b) is { } order && operation.Holds(order)),
            types.Left.Kind is CelKind.String or CelKind.Bytes ? CallCost.Compare : null
        );

    private static IEnumerable<Overload> Containers =>
        [
            Global(Operators.Index, "index_list", ListOfT, CelType.Int, T, (a, _) => a),
            Global(Operators.Index, "index_map", MapOfKV, K, V, (a, _) => a),
            Global(Operators.In, "in_list", T, ListOfT, CelType.Bool, (a, b) => CelValue.Of(b.AsList.Contains(a)), CallCost.InList),
            Global(Operators.In, "in_map", K, MapOfKV, CelType.Bool, (a, b) => CelValue.Of(b.AsMap.Contains(a))),
            .. Size("string", CelType.String, v => Text.Length(v.AsString)),
            .. Size("bytes", CelType.Bytes, v => v.AsBytes.Length),
            .. Size("list", ListOfT, v => v.AsList.Count),
            .. Size("map", MapOfKV, v => v.AsMap.Count),
        ];

    private static IEnumerable<Overload> Strings =>
        [
            Member(
                "contains",
                "contains_string",
                CelType.String,
                CelType.String,
                CelType.Bool,
                (a, b) =>
                {
                    Effort.Search(a.AsString, b.AsString);
                    return CelValue.Of(a.AsString.Contains(b.AsString, StringComparison.Ordinal));
                },
                CallCost.Contains
            ),
            Member(
                "startsWith",
                "starts_with_string",
                CelType.String,
                CelType.String,
                CelType.Bool,
                (a, b) => CelValue.Of(a.AsString.StartsWith(b.AsString, StringComparison.Ordinal)),
                CallCost.Affix
            ),
            Member(
                "endsWith",
                "ends_with_string",
                CelType.String,
                CelType.String,
                CelType.Bool,
                (a, b) => CelValue.Of(a.AsString.EndsWith(b.AsString, StringComparison.Ordinal)),
                CallCost.Affix
            ),
            Member("matches", "matches_string", CelType.String, CelType.String, CelType.Bool, Matches, CallCost.Match),
            Global("matches", "matches", CelType.String, CelType.String, CelType.Bool, Matches, CallCost.Match),
        ];

    private static IEnumerable<Overload> Size(string name, CelType type, Func<CelValue, int> size) =>
        [
            Global("size", $"size_{name}", type, CelType.Int, v => CelValue.Of((long)size(v))),
            Member("size", $"{name}_size", type, CelType.Int, v => CelValue.Of((long)size(v))),
        ];

    private static CelValue Matches(CelValue text, CelValue pattern) =>
        Patterns.TryGet(pattern.AsString, out var regex, out var problem)
            ? CelValue.Of(regex.IsMatch(text.AsString))
            : CelValue.Error(problem);
}
