using Ballast.Admin.Setup;

namespace Ballast.Admin.Phases;

/// <summary>The administrators' role, and the configuration of the cluster and of its kubelets for a joining host.</summary>
internal sealed class UploadConfigPhase : IPhase
{
    public string Name => "upload-config";

    public string Title => "Store the configuration";

    public IReadOnlyList<IPhase> Subphases { get; } =
    [
        new Subphase(
            "kubeadm",
            "Store the cluster's configuration",
            _ =>
                [
                    "ClusterRoleBinding kubeadm:cluster-admins",
                    "ClusterRoleBinding ballast:kubelet-client",
                    "Role and RoleBinding default/ballast:load-balancer",
                    "Role and RoleBinding kube-system/ballast:backup-controller",
                    $"ConfigMap kube-system/{ClusterObjects.ConfigurationName}",
                ],
            (context, cancel) => ClusterObjects.EnsureKubeadmConfigurationAsync(context.Admin, context.Cluster, cancel)
        ),
        new Subphase(
            "kubelet",
            "Store the settings that kubelets share",
            _ => [$"ConfigMap kube-system/{SharedKubeletConfiguration.MapName}", "Role and RoleBinding kube-system/kubeadm:kubelet-config"],
            (context, cancel) => ClusterObjects.EnsureKubeletConfigurationAsync(context.Admin, context.Cluster, cancel)
        ),
    ];

    public IEnumerable<string> Writes(PhaseContext context) => Subphases.SelectMany(p => p.Writes(context));

    public async Task<string> RunAsync(PhaseContext context, CancellationToken cancel)
    {
        foreach (var part in Subphases)
            await part.RunAsync(context, cancel);
        return $"kube-system/{ClusterObjects.ConfigurationName}, kube-system/{SharedKubeletConfiguration.MapName}";
    }
}
