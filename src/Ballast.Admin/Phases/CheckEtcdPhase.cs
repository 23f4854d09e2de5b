using Ballast.Admin.EtcdQuorum;
using Ballast.Client;
using Ballast.Etcd;

namespace Ballast.Admin.Phases;

/// <summary>Stops a join that etcd would not survive or accept, before the host has a Node or a learner.</summary>
internal sealed class CheckEtcdPhase : IPhase
{
    public string Name => "check-etcd";

    public string Title => "Check that this host's etcd fits the cluster's";

    public IEnumerable<string> Writes(PhaseContext context) => [];

    public async Task<string> RunAsync(PhaseContext context, CancellationToken cancel)
    {
        if (!context.HasEtcd)
            return "etcd is external";
        // If the members bootstrap together there is no cluster yet.
        if (context.Neighbours?.EtcdHosts.Contains(context.Host) == true)
            return "";
        // Through the endpoint: the host's own load balancer does not run yet.
        using var api = context.ExternalMembers is not null
            ? null
            : ClientFactory.Create(context.Paths.Kubeconfig("admin.conf"), "ballast");
        using var etcd = await EtcdJoinPhase.ConnectAsync(context, api, cancel);
        try
        {
            await JoinCheck.RunAsync(etcd, context.Host, context.Time, cancel);
            return "";
        }
        catch (EtcdException unavailable)
        {
            throw new ClusterException($"no etcd member answers this host: {unavailable.Message}")
            {
                Hint = "hosts with etcd must reach each other's ports 2379 and 2380",
            };
        }
    }
}
