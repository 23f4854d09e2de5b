using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Apply.Agent;
using Ballast.Apply.Machines;
using Ballast.Apply.Operations;

namespace Ballast.Apply.Revocations;

/// <summary>
/// Selects the hosts that hold the control plane's own client certificates, on <c>up</c>, over SSH, or this machine alone.
/// </summary>
public static class CredentialHosts
{
    /// <exception cref="ClusterException">It is a machine, and no control plane.</exception>
    public static HostAgents Of(IHostSet hostSet, ISteps steps, TimeProvider time)
    {
        if (!HostIdentity.IsControlPlane(hostSet.First))
            throw new ClusterException("this host is no control plane: run the command on one, or with -f", 2);
        var isWhole = hostSet.Inventory is not null;
        List<IAgent> agents =
        [
            .. from host in hostSet.CertificateHosts
            where HostIdentity.IsAdministrator(host.Paths) || File.Exists(host.Paths.Kubeconfig("load-balancer.conf"))
            select new HostAgent(host.Paths, Environment.ProcessPath!, steps, time)
            {
                Name = host.Name,
                AuthoritiesRoot = host.Authorities.Root,
                Kubeconfig = isWhole ? hostSet.Kubeconfig : null,
            },
        ];
        return new(() => agents) { IsWholeCluster = isWhole };
    }

    public static async Task<HostAgents> OfAsync(ClusterMachines machines, ISteps steps, CancellationToken cancel)
    {
        var hosts = machines.Hosts.Where(host => host.Entry.Role is ClusterFileRole.ControlPlane or ClusterFileRole.Witness).ToList();
        List<IAgent> agents =
        [
            .. from connected in await ClusterMachines.OnEachAsync(hosts, ClusterMachines.ConnectedAsync, cancel)
            select new Machine(connected.Host, (_, warning) => steps.Warn(warning)) { Unreachable = connected.Problem },
        ];
        return new(() => agents);
    }

    /// <exception cref="ClusterException">No control plane can sign.</exception>
    public static async Task<IssuedKubeconfig> IssueAsync(
        this HostAgents hosts,
        string user,
        string[] groups,
        TimeSpan lifetime,
        CancellationToken cancel
    )
    {
        var (issued, problem) = await HostAgents.AskAnyAsync(hosts.All, new IssueKubeconfig(user, groups, lifetime), cancel);
        return issued ?? throw new ClusterException(problem!);
    }
}
