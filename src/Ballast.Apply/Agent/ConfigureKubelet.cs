using Ballast.Admin.Upgrades;

namespace Ballast.Apply.Agent;

/// <summary>Restarts this host's kubelet with the file's settings.</summary>
internal sealed record ConfigureKubelet(HostEntry Entry, ClusterDocuments Cluster) : Request<bool>
{
    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        var change = await KubeletChange.ToAsync(
            Cluster.Read(),
            Entry.Settings(),
            agent.Paths,
            agent.Program,
            agent.Steps,
            agent.Time,
            cancel
        );
        await change.RunAsync(cancel);
        return true;
    }
}
