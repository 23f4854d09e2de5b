using Ballast.Admin.Upgrades;

namespace Ballast.Apply.Agent;

/// <summary>What <c>upgrade node</c> does on a host of an external etcd, with the file's flags.</summary>
internal sealed record UpgradeEtcdHost(ClusterDocuments Cluster) : Request<bool>
{
    protected override Task<bool> RunAsync(HostAgent agent, CancellationToken cancel) =>
        new EtcdHostUpgrade(agent.Paths, agent.Program, agent.Steps, agent.Time) { Wanted = Cluster.Read() }.RunAsync(cancel);
}
