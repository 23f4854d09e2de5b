namespace Ballast.Backups.History;

/// <summary>What a key in etcd tells of its object. History asks no API server, because it must work when the cluster is down.</summary>
/// <param name="Group">Empty for most built-in resources, whose keys have none.</param>
internal readonly record struct StoredKey(string Group, string Resource, string Namespace, string Name)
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
    };

    /// <summary>Null if it is not that of an object.</summary>
    public static StoredKey? Of(string key) =>
        key.Split('/') switch
        {
            ["ranges", ..] => null,
            ["minions", var name] => new("", "nodes", "", name),
            ["services", var part, var ns, var name] => new("", part == "specs" ? "services" : part, ns, name),
            ["controllers", var ns, var name] => new("", "replicationcontrollers", ns, name),
            ["ingress", var ns, var name] => new("", "ingresses", ns, name),
            [var group, var resource, var ns, var name] => new(group, resource, ns, name),
            [var group, var resource, var name] when group.Contains('.', StringComparison.Ordinal) => new(group, resource, "", name),
            [var resource, var ns, var name] => new("", resource, ns, name),
            [var resource, var name] => new("", resource, "", name),
            _ => null,
        };

    /// <summary>The resources that a kind, a plural or a short name may mean.</summary>
    public static string[] ResourcesOf(string type)
    {
        type = type.ToLowerInvariant();
        return [ShortNames.GetValueOrDefault(type, type), type + "s", type + "es", type.TrimEnd('y') + "ies"];
    }

    public bool Is(string builtIn) => Group.Length == 0 && Resource == builtIn;
}
