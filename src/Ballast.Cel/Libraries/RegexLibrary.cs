using System.Text.RegularExpressions;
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
                    (s, p) => With(p, r => CelValue.Of(r.Match(s.AsString).Value)),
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

    private static CelValue FindAll(CelValue text, CelValue pattern, long limit) => With(pattern, regex =>
        {
            var found = new List<CelValue>();
            for (var match = regex.Match(text.AsString); match.Success && found.Count != limit; match = match.NextMatch())
                found.Add(CelValue.Of(match.Value));
            return CelValue.Of(CelList.Of(found));
        });

    private static CelValue With(CelValue pattern, Func<Regex, CelValue> use) =>
        Patterns.TryGet(pattern.AsString, out var regex, out var problem) ? use(regex) : CelValue.Error($"Illegal regex: {problem}");
}
