using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Admin.Setup;
using Ballast.Admin.Tokens;
using Ballast.Admin.Upgrades;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Apply.Agent;

/// <summary>Makes restored data fit new machines: it names the old endpoint, and has the old machines' Nodes.</summary>
/// <param name="Survivors">The nodes whose machines are still there.</param>
internal sealed record AdoptRestored(ClusterDocuments Cluster, IReadOnlyList<string> Survivors) : Request<bool>
{
    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        var (restored, wanted) = (await ClusterObjects.ConfigurationAsync(api, cancel), Cluster.Read());
        // Services and nodes have addresses from these ranges.
        if ((restored.ServiceSubnet, restored.PodSubnet) != (wanted.ServiceSubnet, wanted.PodSubnet))
            throw new ClusterException(
                $"the backup's cluster has the networks {restored.PodSubnet} for pods and {restored.ServiceSubnet} for Services"
            )
            {
                Hint = "write those into the file, run ballast reset --force on this host, and restore again",
            };
        await ClusterObjects.ChangeConfigurationAsync(api, wanted, cancel);
        await KubeletChange.StoreAsync(api, wanted, cancel);
        await PublishAsync(api, new(wanted.Server, await File.ReadAllTextAsync(agent.Paths.Pki("ca.crt"), cancel)), cancel);
        // Control planes that join would take part in the old schedule, with no key.
        await BackupSettingsMap.DeleteAsync(api, cancel);
        var own = HostIdentity.NodeName(agent.Paths);
        foreach (var node in (await api.Resources<V1Node>().ListAsync(ListScope.All, cancel)).Items.Select(node => node.Name()))
        {
            if (node != own && !Survivors.Contains(node))
                await ForgetHost.DeleteNodeAsync(api, node, cancel);
        }
        return true;
    }

    private static Task<V1ConfigMap> PublishAsync(ApiClient api, ClusterInfo info, CancellationToken cancel) =>
        api.Resources<V1ConfigMap>()
            .MergePatchAsync(
                ClusterInfo.Namespace,
                ClusterInfo.Name,
                new V1ConfigMap { Data = new Dictionary<string, string> { [ClusterInfo.ContentKey] = info.Render() } },
                cancel
            );
}
