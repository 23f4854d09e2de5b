using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;

namespace Ballast.Backups.History;

/// <summary>What kubectl's names of types mean, without an API server's discovery.</summary>
/// <param name="definitions">The CustomResourceDefinitions that are known.</param>
internal sealed class ResourceTypes(IReadOnlyList<JsonObject> definitions)
{
    private static readonly Dictionary<string, string> ShortNames = new()
    {
        ["cj"] = "cronjobs",
        ["cm"] = "configmaps",
        ["crd"] = "customresourcedefinitions",
        ["crds"] = "customresourcedefinitions",
        ["csr"] = "certificatesigningrequests",
        ["deploy"] = "deployments",
        ["ds"] = "daemonsets",
        ["ep"] = "endpoints",
        ["ev"] = "events",
        ["hpa"] = "horizontalpodautoscalers",
        ["ing"] = "ingresses",
        ["ip"] = "ipaddresses",
        ["limits"] = "limitranges",
        ["netpol"] = "networkpolicies",
        ["no"] = "nodes",
        ["ns"] = "namespaces",
        ["pc"] = "priorityclasses",
        ["pdb"] = "poddisruptionbudgets",
        ["po"] = "pods",
        ["pv"] = "persistentvolumes",
        ["pvc"] = "persistentvolumeclaims",
        ["quota"] = "resourcequotas",
        ["rc"] = "replicationcontrollers",
        ["rs"] = "replicasets",
        ["sa"] = "serviceaccounts",
        ["sc"] = "storageclasses",
        ["sts"] = "statefulsets",
        ["svc"] = "services",
        ["vac"] = "volumeattributesclasses",
    };

    /// <summary>The category <c>all</c>.</summary>
    private static readonly string[] All = ["po", "rc", "svc", "ds", "deploy", "rs", "sts", "hpa", "cj", "jobs"];

    public static bool IsBuiltIn(ObjectName name)
    {
        var type = ShortNames.GetValueOrDefault(name.Type, name.Type);
        // A schema's name ends in GROUP.VERSION.KIND, with only the first word of the group.
        var word = name.Group?.Split('.') switch
        {
            null => null,
            ["internal", "apiserver", "k8s", "io"] => "apiserverinternal",
            [_] or [_, .., "k8s", "io"] => name.Group.Split('.')[0],
            _ => "",
        };
        return SchemaCatalog.BuiltIn.Names.Any(schema =>
            schema.Split('.') is [.., var group, _, var kind]
            && (word ?? group) == group
            && (kind.Equals(type, StringComparison.OrdinalIgnoreCase) || Guesses(kind).Contains(type))
        );
    }

    /// <summary>The resources that a kind or a plural may mean.</summary>
    public static string[] Guesses(string type)
    {
        type = type.ToLowerInvariant();
        return [ShortNames.GetValueOrDefault(type, type), type + "s", type + "es", type.TrimEnd('y') + "ies"];
    }

    public bool Knows(ObjectName name) => name.Type == "all" || IsBuiltIn(name) || Defined(name).Any();

    /// <summary>Also for a short name or a category.</summary>
    public string[] ResourcesOf(ObjectName name) =>
        [.. Guesses(name.Type), .. Defined(name), .. name.Type == "all" ? All.Select(type => Guesses(type)[0]) : []];

    private IEnumerable<string> Defined(ObjectName name) =>
        from definition in definitions
        let names = definition["spec"]?["names"] as JsonObject ?? []
        where name.Group is null || name.Group == (string?)definition["spec"]?["group"]
        where
            names
                .StringsAt("shortNames")
                .Concat(names.StringsAt("categories"))
                .Concat([$"{names["plural"]}", $"{names["singular"]}", $"{names["kind"]}"])
                .Contains(name.Type, StringComparer.OrdinalIgnoreCase)
        select $"{names["plural"]}";
}
