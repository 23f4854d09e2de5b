using Ballast.ApiMachinery.Objects;

namespace Ballast.Laboratory.Rehearsals.Checks;

/// <summary>The objects that a control plane keeps for itself. They change in every upgrade, and differ in every copy.</summary>
internal static class ClusterOwn
{
    private static readonly string[] Resources =
    [
        "leases.coordination.k8s.io",
        "apiservices.apiregistration.k8s.io",
        "storageversions.internal.apiserver.k8s.io",
    ];

    private static readonly string[] Keys =
    [
        "services/endpoints/default/kubernetes",
        "endpointslices/default/kubernetes",
        "servicecidrs/kubernetes",
        "configmaps/kube-public/cluster-info",
        "configmaps/kube-system/kubeadm-config",
        "configmaps/kube-system/kubelet-config",
        "configmaps/kube-system/extension-apiserver-authentication",
        "configmaps/kube-system/kube-apiserver-legacy-service-account-token-tracking",
    ];

    private static readonly string[] KeyPrefixes =
    [
        "serviceaccounts/kube-system/",
        "configmaps/kube-system/ballast-",
        "clustertrustbundles/kubernetes.io:kube-apiserver-serving:",
    ];

    private static readonly string[] RolePrefixes = ["system:", "kubeadm:", "ballast:"];

    public static bool Has(StoredItem item)
    {
        if (
            Resources.Contains(item.Resource)
            || Keys.Contains(item.Key)
            || KeyPrefixes.Any(prefix => item.Key.StartsWith(prefix, StringComparison.Ordinal))
            || item.Name == ClusterCopy.HostName
        )
            return true;
        var document = item.ToDocument();
        return item.Resource switch
        {
            "pods" => (string?)document["spec"]?["nodeName"] == ClusterCopy.HostName,
            _ when item.Resource.EndsWith(".rbac.authorization.k8s.io", StringComparison.Ordinal) => RolePrefixes.Any(prefix =>
                document.Name.StartsWith(prefix, StringComparison.Ordinal)
            )
                || document.Labels?.StringAt("kubernetes.io/bootstrapping") == "rbac-defaults",
            _ => document.Annotations?.StringAt("apf.kubernetes.io/autoupdate-spec") == "true",
        };
    }
}
