using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.Phases;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup;
using Ballast.Apply.Facts;
using Ballast.Apply.Revocations;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Apply.Agent;

/// <summary>A drain that fails or is interrupted leaves no cordon: the user may well decide to keep the host.</summary>
internal sealed record DrainNode(string Node, TurnOptions Options) : Request<string>
{
    internal override TimeSpan Waits => Options.Longest;

    protected override async Task<string> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        var node = new HostTurn(api, Node, Options, agent.Steps, agent.Time);
        await node.CheckAsync(cancel);
        return await node.DrainAsync(cancel);
    }
}

/// <summary>What <c>reset</c> does, but for the Node. It fails while a pod may still run.</summary>
/// <param name="Force">Whether its etcd member need not be able to leave.</param>
internal sealed record ResetHost(bool Force) : Request<bool>
{
    protected override Task<bool> RunAsync(HostAgent agent, CancellationToken cancel) =>
        new HostReset(agent.Paths, agent.Steps, agent.Time) { LeavesNodeToCaller = true, Kubeconfig = agent.Kubeconfig }.RunAsync(
            Force,
            cancel
        );
}

/// <summary>Takes what is left of a machine out of the cluster. A member that is healthy by now is never removed.</summary>
/// <param name="Host">Has the member and the Node that are to go.</param>
/// <param name="Answers">Whether a machine is up at its address, and has reset the leader's connections.</param>
internal sealed record ForgetHost(KnownHost Host, bool Answers) : Request<bool>
{
    /// <summary>Its pods go at once. They would wait for a kubelet's word, and a new node of its name would inherit them.</summary>
    private static async Task DeleteNodeAsync(ApiClient api, string name, CancellationToken cancel)
    {
        var nodes = api.Resources<V1Node>();
        var pods = api.Resources<V1Pod>();
        if (await nodes.FindAsync(null, name, cancel) is { } node)
            await nodes.TryDeleteAsync(null, name, node.Uid(), cancel);
        var scope = new ListScope(FieldSelector: $"spec.nodeName={name}");
        foreach (var space in (await pods.ListAsync(scope, cancel)).Items.Select(pod => pod.Namespace()).Distinct())
            await pods.DeleteCollectionAsync(scope with { Namespace = space }, new() { GracePeriodSeconds = 0 }, cancel);
    }

    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        // First, since it is its member by which a later run would find it. One that has never started goes by a URL, and has no record.
        if (Host.Role == ClusterFileRole.Witness && Uri.CheckHostName(Host.Name) == UriHostNameType.Dns)
            await Witnesses.ForgetAsync(api, Host.Name, cancel);
        if (Host.Member is { } member)
            await agent.WithChangeLockAsync(token => RemoveMemberAsync(agent, member.Id, token), cancel);
        if (Host.Node is not null)
        {
            // First, since it is its Node by which a later run would find it.
            await AddRevocations.OfNodeAsync(agent, api, Host.Name, cancel);
            await DeleteNodeAsync(api, Host.Name, cancel);
        }
        return true;
    }

    private async Task<bool> RemoveMemberAsync(HostAgent agent, string id, CancellationToken cancel)
    {
        using var etcd = await new MachineEtcd(HostIdentity.Read(agent.Paths), agent.Time).ConnectAsync(cancel);
        var membership = new EtcdMembership(etcd, agent.Time);
        if (await FindAsync() is null)
            return false;
        if (!Answers)
            await new UnresponsiveMember(etcd, agent.Steps, agent.Time).WaitUntilRemovableAsync(id, cancel);
        if (await FindAsync() is { Healthy: true } back)
            throw new ClusterException($"the etcd member {back.Called} is healthy again, so it was not removed");
        await membership.RemoveAsync(id, cancel);
        return true;

        async Task<MemberStatus?> FindAsync() => (await membership.AfterElectionAsync(cancel)).FirstOrDefault(member => member.Id == id);
    }
}
