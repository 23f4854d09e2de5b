using Ballast.Cel.Costs;
using static Ballast.Cel.Libraries.Signatures;

namespace Ballast.Cel.Libraries;

/// <summary>Lists as sets: order and repetition are irrelevant.</summary>
internal static class SetsLibrary
{
    public static Library Instance { get; } =
        new()
        {
            Functions =
            [
                Of("contains", 1, (a, b) => a.ToHashSet().IsSupersetOf(b)),
                Of("equivalent", 2, (a, b) => a.ToHashSet().SetEquals(b)),
                Of("intersects", 1, (a, b) => a.ToHashSet().Overlaps(b)),
            ],
        };

    private static Overload Of(string name, int factor, Func<CelList, CelList, bool> holds) =>
        Global(
            $"sets.{name}",
            $"list_sets_{name}_list",
            ListOfT,
            ListOfT,
            CelType.Bool,
            (a, b) => CelValue.Of(holds(a.AsList, b.AsList)),
            new(
                (arguments, _) => CallCost.SizeOf(arguments[0]) * CallCost.SizeOf(arguments[1]) * (ulong)factor + 1,
                arguments => ((arguments[0].Size * arguments[1].Size).Scale(factor) + CelEstimate.Of(1), null)
            )
        );
}
