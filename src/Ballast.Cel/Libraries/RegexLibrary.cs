using Ballast.ApiMachinery.RegularExpressions;
using Ballast.Cel.Costs;
using static Ballast.Cel.Libraries.Signatures;

namespace Ballast.Cel.Libraries;

/// <summary><c>find</c> and <c>findAll</c>.</summary>
internal static class RegexLibrary
{
    private static readonly CelType S = CelType.String;

    public static Library Instance { get; } =
        new()
        {
            Functions =
            [
                Member(
                    "find",
                    "string_find_string",
                    S,
                    S,
                    S,
                    (s, p) => With(p, r => CelValue.Of(r.Matches(s.AsString).FirstOrDefault(""))),
                    CallCost.Match
                ),
                Member("findAll", "string_find_all_string", S, S, CelType.List(S), (s, p) => FindAll(s, p, -1), CallCost.Match),
                Member(
                    "findAll",
                    "string_find_all_string_int",
                    [S, S, CelType.Int],
                    CelType.List(S),
                    a => FindAll(a[0], a[1], a[2].AsInt),
                    CallCost.Match
                ),
            ],
        };

    private static CelValue FindAll(CelValue text, CelValue pattern, long limit) =>
        With(pattern, regex =>
            CelValue.Of(
                CelList.Of([
                    .. regex.Matches(text.AsString).Take(limit < 0 ? int.MaxValue : int.CreateSaturating(limit)).Select(CelValue.Of),
                ])
            )
        );

    private static CelValue With(CelValue pattern, Func<Pattern, CelValue> use) =>
        Patterns.TryGet(pattern.AsString, out var regex, out var problem) ? use(regex) : CelValue.Error($"Illegal regex: {problem}");
}
