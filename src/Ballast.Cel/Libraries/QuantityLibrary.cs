using Ballast.ApiMachinery.Quantities;
using Ballast.Cel.Costs;
using Ballast.Cel.Values;
using static Ballast.Cel.Libraries.Signatures;

namespace Ballast.Cel.Libraries;

/// <summary>Amounts of resources: <c>quantity('500m')</c>.</summary>
internal static class QuantityLibrary
{
    private static readonly CelType Q = CelType.Opaque("kubernetes.Quantity");

    public static CelType Type => Q;

    public static Library Instance { get; } =
        new()
        {
            Constants = [Library.TypeName(Q)],
            Functions =
            [
                Global(
                    "quantity",
                    "string_to_quantity",
                    CelType.String,
                    Q,
                    s => Quantity.TryParse(s.AsString, out var q, out var problem) ? Of(q) : CelValue.Error(problem),
                    CallCost.Read
                ),
                Global(
                    "isQuantity",
                    "is_quantity_string",
                    CelType.String,
                    CelType.Bool,
                    s => CelValue.Of(Quantity.TryParse(s.AsString, out _)),
                    CallCost.Read
                ),
                Global("sign", "quantity_sign", Q, CelType.Int, q => CelValue.Of((long)Of(q).Sign)),
                Member("isInteger", "quantity_is_integer", Q, CelType.Bool, q => CelValue.Of(IsInteger(Of(q)))),
                Member("asInteger", "quantity_as_integer", Q, CelType.Int, q =>
                    IsInteger(Of(q)) ? CelValue.Of(Of(q).Value) : CelValue.Error("cannot convert value to integer")
                ),
                Member("asApproximateFloat", "quantity_as_float", Q, CelType.Double, q => CelValue.Of(Of(q).ToDouble())),
                Member("isGreaterThan", "quantity_is_greater_than", Q, Q, CelType.Bool, (a, b) => CelValue.Of(Of(a) > Of(b))),
                Member("isLessThan", "quantity_is_less_than", Q, Q, CelType.Bool, (a, b) => CelValue.Of(Of(a) < Of(b))),
                Member("compareTo", "quantity_compare_to", Q, Q, CelType.Int, (a, b) => CelValue.Of((long)Of(a).CompareTo(Of(b)))),
                Member("add", "quantity_add", Q, Q, Q, (a, b) => Of(Of(a) + Of(b))),
                Member("add", "quantity_add_int", Q, CelType.Int, Q, (a, b) => Of(Of(a) + Quantity.Of(b.AsInt))),
                Member("sub", "quantity_sub", Q, Q, Q, (a, b) => Of(Of(a) - Of(b))),
                Member("sub", "quantity_sub_int", Q, CelType.Int, Q, (a, b) => Of(Of(a) - Quantity.Of(b.AsInt))),
            ],
        };

    private static Quantity Of(CelValue value) => ((CelOpaqueValue<Quantity>)value.AsOpaque).Value;

    private static CelValue Of(Quantity value) => CelValue.Of(new CelOpaqueValue<Quantity>(Q, value));

    private static bool IsInteger(Quantity value) => Quantity.Of(value.Value) == value;
}
