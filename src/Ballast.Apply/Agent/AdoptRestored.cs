using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Setup;
using Ballast.Admin.Tokens;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Apply.Agent;

internal sealed record BeginQuarantine : Request<bool>
{
    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        await Quarantine.BeginAsync(api, cancel);
        return true;
    }
}

/// <summary>Makes restored data fit new machines: it names the old endpoint, and has the old machines' Nodes.</summary>
/// <param name="Survivors">The nodes whose machines are still there.</param>
internal sealed record AdoptRestored(ClusterDocuments Cluster, IReadOnlyList<string> Survivors) : Request<bool>
{
    private const string KubeSystem = "kube-system";

    /// <summary>The ConfigMaps that describe the old cluster. <c>init</c> and the step for backups make them anew, from the file.</summary>
    private static readonly (string Namespace, string Name)[] Outdated =
    [
        (KubeSystem, ClusterObjects.ConfigurationName),
        (KubeSystem, SharedKubeletConfiguration.MapName),
        (KubeSystem, BackupSettings.Component),
        (ClusterInfo.Namespace, ClusterInfo.Name),
    ];

    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        var maps = api.Resources<V1ConfigMap>();
        if (await maps.FindAsync(KubeSystem, ClusterObjects.ConfigurationName, cancel) is not null)
        {
            var (restored, wanted) = (await ClusterObjects.ConfigurationAsync(api, cancel), Cluster.Read());
            RequireSameNetworks(restored, wanted);
            if (restored.WireGuard is not null && wanted.WireGuard is null)
                throw new ClusterException("the backup's cluster encrypted its pod traffic, and the file lacks networks.encryption")
                {
                    Hint = "set it to wireguard or none, and run the same command again",
                };
        }
        foreach (var (space, name) in Outdated)
        {
            if (await maps.FindAsync(space, name, cancel) is { } map)
                await maps.TryDeleteAsync(space, name, map.Uid(), cancel);
        }
        var own = HostIdentity.NodeName(agent.Paths);
        var nodes = (await api.Resources<V1Node>().ListAsync(ListScope.All, cancel)).Items;
        await NameLostClaimsAsync(api, [.. nodes.Where(node => Survivors.Contains(node.Name()))], agent.Steps, cancel);
        // A run that was killed may have deleted a Node and not its pods, which a new machine of that name would start.
        var bound = (await api.Resources<V1Pod>().ListAsync(new(FieldSelector: "spec.nodeName!="), cancel)).Items;
        foreach (var node in nodes.Select(node => node.Name()).Union(bound.Select(pod => pod.Spec.NodeName)))
        {
            if (node != own && !Survivors.Contains(node))
                await ForgetHost.DeleteNodeAsync(api, node, cancel);
        }
        foreach (var witness in await Witnesses.ListAsync(api, cancel))
            await Witnesses.ForgetAsync(api, witness.Name, cancel);
        return true;
    }

    private static async Task NameLostClaimsAsync(ApiClient api, IReadOnlyList<V1Node> survivors, ISteps steps, CancellationToken cancel)
    {
        var volumes = (await api.Resources<V1PersistentVolume>().ListAsync(ListScope.All, cancel)).Items;
        if (NodeData.ClaimsWithoutMachine(survivors, volumes).ToList() is [_, ..] claims)
            steps.Warn(
                $"the data of these claims was on the old machines, so their pods cannot start: {string.Join(", ", claims)}. "
                    + "docs/production/storage.md has the steps to bring it back from the old disk, or from your backup of the volumes"
            );
    }

    /// <summary>Services and nodes have addresses from these ranges.</summary>
    private static void RequireSameNetworks(ClusterConfiguration restored, ClusterConfiguration wanted)
    {
        if ((restored.ServiceSubnet, restored.PodSubnet) != (wanted.ServiceSubnet, wanted.PodSubnet))
            throw new ClusterException(
                $"the backup's cluster has the networks {restored.PodSubnet} for pods and {restored.ServiceSubnet} for Services"
            )
            {
                Hint = "run ballast reset --force, and write those into the file",
            };
    }
}
