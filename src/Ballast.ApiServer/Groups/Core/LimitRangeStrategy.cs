using System.Globalization;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Quantities;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Tables;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Core;

internal sealed class LimitRangeStrategy : ResourceStrategy
{
    /// <summary>Fills in container defaults: default from max, defaultRequest from default or min.</summary>
    public override void Default(JsonObject document)
    {
        foreach (var item in document.Objects("spec", "limits").Where(i => i.Text("type") == "Container"))
        {
            CopyMissing(item, "max", "default");
            CopyMissing(item, "default", "defaultRequest");
            CopyMissing(item, "min", "defaultRequest");
        }
    }

    protected override void Check(Field document)
    {
        var types = new HashSet<string>();
        foreach (var item in document["spec"]["limits"].Items)
        {
            if (item["type"].Text.Contains('/', StringComparison.Ordinal))
                item["type"].QualifiedName();
            else if (item["type"].Text is not ("Container" or "Pod" or "PersistentVolumeClaim"))
                item["type"].Invalid("must be a standard limit type or fully qualified");
            if (!types.Add(item["type"].Text))
                item["type"].Duplicate();
            foreach (var list in (ReadOnlySpan<string>)["max", "min", "default", "defaultRequest", "maxLimitRequestRatio"])
            {
                foreach (var (name, quantity) in item[list].Entries)
                {
                    ResourceRequirements.CheckName(name, quantity);
                    if (quantity.NonNegativeQuantity() is { } ratio && list == "maxLimitRequestRatio" && ratio < Quantity.Of(1))
                        quantity.Invalid($"ratio {ratio} is less than 1");
                }
            }
            if (item["type"].Text == "Pod")
            {
                NotForPods(item["default"]);
                NotForPods(item["defaultRequest"]);
            }
            CheckOrder(item);
            CheckUsable(item);
        }
    }

    private static void CheckOrder(Field item)
    {
        (string Low, string High, string Word)[] pairs =
        [
            ("min", "max", "min"),
            ("min", "defaultRequest", "min"),
            ("defaultRequest", "max", "default request"),
            ("min", "default", "min"),
            ("default", "max", "default"),
            ("defaultRequest", "default", "default request"),
        ];
        foreach (var (low, high, word) in pairs)
        {
            foreach (var (name, value) in item[low].Entries)
            {
                var other = Cells.Scalar(item[high][name].Value);
                if (
                    Quantity.TryParse(Cells.Scalar(value.Value), out var smaller)
                    && Quantity.TryParse(other, out var larger)
                    && smaller > larger
                )
                    value.Add(
                        FieldError.Invalid(
                            value.Path,
                            Cells.Scalar(value.Value),
                            $"{word} value {smaller} is greater than {(high == "defaultRequest" ? "default request" : high)} value {larger}"
                        )
                    );
            }
        }
    }

    /// <summary>A limit that could never apply.</summary>
    private static void CheckUsable(Field item)
    {
        using var ratcheting = item.Ratcheting();
        if (item["type"].Text == "PersistentVolumeClaim" && !item["min"]["storage"].IsPresent && !item["max"]["storage"].IsPresent)
            item["limits"].Missing("either minimum or maximum storage value is required, but neither was provided");
        string[] lists = item["type"].Text is "Container" or "Pod"
            ? ["max", "min", "default", "defaultRequest", "maxLimitRequestRatio"]
            : [];
        foreach (var (name, amount) in lists.SelectMany(list => item[list].Entries))
            ResourceRequirements.CheckContainerName(name, amount);
        foreach (var (name, ratio) in item["maxLimitRequestRatio"].Entries)
        {
            var min = AmountOf(item["min"][name]);
            var max = AmountOf(item["max"][name]);
            if (min > 0 && AmountOf(ratio) > max / min)
                ratio.Invalid(string.Create(CultureInfo.InvariantCulture, $"ratio {ratio.Value} is greater than max/min = {max / min:F6}"));
        }

        static double? AmountOf(Field field) =>
            Quantity.TryParse(Cells.Scalar(field.Value), out var amount) ? amount.MilliValue / 1000.0 : null;
    }

    private static void NotForPods(Field list)
    {
        if (!list.IsEmpty)
            list.Forbidden("may not be specified when `type` is 'Pod'");
    }

    private static void CopyMissing(JsonObject item, string from, string to)
    {
        foreach (var (name, quantity) in item.Object(from) ?? [])
            item.ObjectAt(to).SetDefault(name, quantity?.DeepClone()!);
    }
}
