using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Ballast.ApiMachinery.Quantities;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Core;

/// <summary>Node status updates from the kubelet.</summary>
internal sealed partial class NodeStatusStrategy(NodeStrategy main) : StatusStrategy(main)
{
    /// <summary>Also that of a new Node.</summary>
    public static void CheckStatus(Field status)
    {
        CheckAddresses(status["addresses"]);
        foreach (var (name, quantity) in status["capacity"].Entries.Concat(status["allocatable"].Entries))
        {
            var isCount = name == "pods" || ResourceRequirements.IsExtended(name);
            if (quantity.NonNegativeQuantity() is { } amount && isCount && amount != Quantity.Of(amount.Value))
                quantity.Invalid("must be an integer");
        }
        CheckFeatures(status["declaredFeatures"]);
    }

    public override void PrepareForUpdate(JsonObject document, JsonObject old)
    {
        base.PrepareForUpdate(document, old);
        document.Object("status")?.Remove("config"); // dynamic kubelet configuration was removed in 1.24
    }

    protected override void Check(Field document) => CheckStatus(document["status"]);

    /// <summary>Addresses must be unique, as upstream requires, and well-formed, because the API server connects to them.</summary>
    public static void CheckAddresses(Field addresses)
    {
        var seen = new HashSet<(string, string)>();
        foreach (var item in addresses.Items)
        {
            if (!seen.Add((item["type"].Text, item["address"].Text)))
                item.Duplicate();
            if (item["address"].Required() && !FieldFormats.IsHost(item["address"].Text))
                item["address"].Invalid("must be an IP address or a DNS name");
        }
    }

    private static void CheckFeatures(Field features)
    {
        features.UniqueTexts();
        var previous = "";
        foreach (var feature in features.Items)
        {
            feature.MaxLength(253);
            if (!FeaturePattern().IsMatch(feature.Text))
                feature.Invalid("invalid feature name: must be like MyFeature or MyFeature/mySubFeature");
            if (string.CompareOrdinal(previous, feature.Text) > 0)
                feature.Invalid("list must be sorted alphabetically");
            previous = feature.Text;
        }
    }

    [GeneratedRegex(@"\A[A-Z][a-zA-Z0-9]*(/[a-zA-Z][a-zA-Z0-9]*)*\z")]
    private static partial Regex FeaturePattern();
}
