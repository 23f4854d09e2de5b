using Ballast.Admin.Rollouts;

namespace Ballast.Apply.Agent;

/// <summary>The wait before a worker's drain. The worker itself may not see the pods of other nodes.</summary>
internal sealed record AwaitReplicas(string Node) : Request<bool>
{
    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        await NodeMaintenance.ForUpgrade(api, Node, agent.Time).AwaitReplicasAsync(agent.Steps, cancel);
        return true;
    }
}
