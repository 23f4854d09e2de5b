using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Quantities;
using Ballast.ApiMachinery.ResourceQuotas;
using Ballast.ApiMachinery.Validation;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Registry.Validation;

namespace Ballast.ApiServer.Groups.Core;

internal sealed class ResourceQuotaStrategy : ResourceStrategy
{
    private static readonly string[] Scopes =
    [
        "BestEffort",
        "CrossNamespacePodAffinity",
        "NotBestEffort",
        "NotTerminating",
        "PriorityClass",
        "Terminating",
        "VolumeAttributesClass",
    ];

    private static readonly string[] Counted =
    [
        "configmaps",
        "persistentvolumeclaims",
        "pods",
        "replicationcontrollers",
        "resourcequotas",
        "secrets",
        "services",
        "services.loadbalancers",
        "services.nodeports",
    ];

    public ResourceQuotaStrategy() => ReturnsDeletedObject = true;

    protected override void Check(Field document)
    {
        var spec = document["spec"];
        foreach (var (name, quantity) in spec["hard"].Entries)
        {
            ResourceRequirements.CheckName(name, quantity);
            CheckLimit(name, quantity);
        }
        var expressions = spec["scopeSelector"]["matchExpressions"];
        CheckScopes(spec["scopes"], [.. spec["scopes"].Items], spec["hard"]);
        CheckScopes(expressions, [.. expressions.Items.Select(e => e["scopeName"])], spec["hard"]);
        foreach (var expression in expressions.Items)
            CheckOperator(expression);
    }

    private static void CheckLimit(string name, Field limit)
    {
        var amount = limit.NonNegativeQuantity();
        using var ratcheting = limit.Ratcheting();
        if (name == "storage")
            limit.Add(FieldError.Invalid(limit.Path, name, "must be a standard resource for quota"));
        var isRequest = name.StartsWith("requests.", StringComparison.Ordinal);
        var isCount = Counted.Contains(name) || (ResourceRequirements.IsExtended(name) && !isRequest);
        if (isCount && amount is { } count && count != Quantity.Of(count.Value))
            limit.Invalid("must be an integer");
    }

    /// <summary>A scope that can match nothing would turn the limits off without a word.</summary>
    private static void CheckScopes(Field list, List<Field> scopes, Field hard)
    {
        scopes.ForEach(scope => scope.RequiredOneOf(Scopes));
        var names = scopes.Select(scope => scope.Text).Intersect(Scopes).ToList();
        if (names.Exists(scope => !hard.Entries.All(limit => AppliesTo(scope, limit.Key))))
            list.Invalid("unsupported scope applied to resource");
        if (names.Exists(scope => names.Contains("Not" + scope)))
            list.Invalid("conflicting scopes");
    }

    private static bool AppliesTo(string scope, string resource) =>
        resource switch
        {
            "pods" => scope != "VolumeAttributesClass",
            "cpu" or "memory" or "requests.cpu" or "requests.memory" or "limits.cpu" or "limits.memory" => scope
                is not ("BestEffort" or "VolumeAttributesClass"),
            "persistentvolumeclaims" or "requests.storage" => scope == "VolumeAttributesClass",
            _ => resource.Contains('/', StringComparison.Ordinal) || PodUsage.Tracks(resource),
        };

    private static void CheckOperator(Field expression)
    {
        var comparison = expression["operator"];
        var values = expression["values"];
        comparison.RequiredOneOf("DoesNotExist", "Exists", "In", "NotIn");
        if (comparison.Text != "Exists" && expression["scopeName"].Text is not ("PriorityClass" or "VolumeAttributesClass"))
            comparison.Invalid("must be 'Exists' unless the scope is PriorityClass or VolumeAttributesClass");
        else if (comparison.Text is "In" or "NotIn")
            values.Required("must be at least one value when `operator` is 'In' or 'NotIn' for scope selector");
        else if (!values.IsEmpty)
            values.Invalid("must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector");
    }

    protected override void CheckUpdate(Field document, JsonObject old)
    {
        Check(document);
        var scopes = document["spec"]["scopes"];
        if (!scopes.Items.Select(s => s.Text).ToHashSet().SetEquals(old.Strings("spec", "scopes")))
            scopes.Add(FieldError.Invalid(scopes.Path, scopes.Value, "field is immutable"));
    }
}
