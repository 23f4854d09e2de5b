using Ballast.Admin.Setup;
using Ballast.Client;
using k8s.Models;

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
            UploadClusterAsync
        ),
        new Subphase(
            "kubelet",
            "Store the settings that kubelets share",
            _ => [$"ConfigMap kube-system/{SharedKubeletConfiguration.MapName}", "Role and RoleBinding kube-system/kubeadm:kubelet-config"],
            UploadKubeletAsync
        ),
    ];

    public IEnumerable<string> Writes(PhaseContext context) => Subphases.SelectMany(p => p.Writes(context));

    public async Task<string> RunAsync(PhaseContext context, CancellationToken cancel)
    {
        foreach (var part in Subphases)
            await part.RunAsync(context, cancel);
        return $"kube-system/{ClusterObjects.ConfigurationName}, kube-system/{SharedKubeletConfiguration.MapName}";
    }

    /// <summary>Defaults in place of a lost configuration would take every setting from the hosts at their next upgrade.</summary>
    private static async Task UploadClusterAsync(PhaseContext context, CancellationToken cancel)
    {
        var api = context.Admin;
        if (context.HasOnlyDefaults && await ClusterObjects.FindMapAsync(api, cancel) is null && await HasRunBeforeAsync(api, cancel))
            throw new ClusterException(
                $"the ConfigMap kube-system/{ClusterObjects.ConfigurationName} is lost, and defaults cannot replace it",
                2
            )
            {
                Hint = ClusterObjects.HowToStoreAgain,
            };
        await ClusterObjects.EnsureKubeadmConfigurationAsync(api, context.Cluster, cancel);
    }

    /// <summary>If it is lost and no file says it, this host's own kubelet has the settings that nodes which join should get.</summary>
    private static async Task UploadKubeletAsync(PhaseContext context, CancellationToken cancel)
    {
        var api = context.Admin;
        var cluster = context.Cluster;
        if (
            cluster.KubeletConfiguration is null
            && await SharedKubeletConfiguration.FindAsync(api, cancel) is null
            && await HasRunBeforeAsync(api, cancel)
        )
        {
            cluster = cluster with { KubeletConfiguration = SharedKubeletConfiguration.Of(context.Paths) };
            context.Steps.Warn(
                $"the ConfigMap kube-system/{SharedKubeletConfiguration.MapName} was lost, and is made from {context.Paths.KubeletConfig}"
            );
        }
        var present = File.Exists(context.Paths.KubeletConfig) ? await File.ReadAllTextAsync(context.Paths.KubeletConfig, cancel) : null;
        await ClusterObjects.EnsureKubeletConfigurationAsync(api, cluster, cancel, present);
    }

    /// <summary>That role is made after both ConfigMaps.</summary>
    private static async Task<bool> HasRunBeforeAsync(ApiClient api, CancellationToken cancel) =>
        await api.Resources<V1Role>().FindAsync("kube-system", JoinAccess.KubeletConfigurationRole, cancel) is not null;
}
