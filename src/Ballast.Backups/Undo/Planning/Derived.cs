namespace Ballast.Backups.Undo.Planning;

/// <summary>Objects that the cluster makes by itself, from what is restored or from what is so now.</summary>
internal static class Derived
{
    /// <summary>An old one would publish an old CA, or have the cluster forget what it has done.</summary>
    private static readonly string[] SystemMaps =
    [
        "extension-apiserver-authentication",
        "kube-apiserver-legacy-service-account-token-tracking",
        "ballast-ca-rotation",
        "ballast-backups-rotation",
        "ballast-secrets-rotation",
        "ballast-service-accounts-rotation",
        "ballast-drills",
        "ballast-quarantine",
        "ballast-remediation",
    ];

    public static bool Is(ApiObject item, ClusterState state) =>
        item.Id switch
        {
            ("Endpoints" or "EndpointSlice.discovery.k8s.io", "default", "kubernetes") => true,
            ("ConfigMap", _, "kube-root-ca.crt") or ("ConfigMap", "kube-public", "cluster-info") => true,
            ("ConfigMap", "kube-system", var name) when SystemMaps.Contains(name) => true,
            ("Endpoints", _, _) => state.Find(item.Id with { Kind = "Service" })?.Document["spec"]?["selector"] is not null,
            (Kinds.Job, _, _) => item.Controller == "CronJob",
            var (kind, _, _) when kind is "Pod" or "EndpointSlice.discovery.k8s.io" || Kinds.IsRevision(kind) => item.Controller
                is not null,
            _ => item.Controller == "Pod",
        };
}
