using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Apply.Agent;
using Ballast.Apply.Operations;
using Ballast.Apply.Ssh;

namespace Ballast.Apply.Revocations;

/// <summary>The hosts that hold the control plane's own client certificates, on <c>up</c>, over SSH, or this machine alone.</summary>
public sealed class CredentialHosts
{
    private CredentialHosts(IReadOnlyList<Member> all, bool isWholeCluster) => (All, IsWholeCluster) = (all, isWholeCluster);

    internal IReadOnlyList<Member> All { get; }

    /// <summary>False if only the API knows the other control planes.</summary>
    internal bool IsWholeCluster { get; }

    /// <exception cref="ClusterException">It is a machine, and no control plane.</exception>
    public static CredentialHosts Of(IHostSet hostSet, ISteps steps, TimeProvider time)
    {
        if (!HostIdentity.IsControlPlane(hostSet.First))
            throw new ClusterException("this host is no control plane: run the command on one, or with -f", 2);
        var isWhole = hostSet.Inventory is not null;
        var kubeconfig = isWhole ? hostSet.Kubeconfig : null;
        var hosts = hostSet.CertificateHosts.Where(h =>
            HostIdentity.IsAdministrator(h.Paths) || File.Exists(h.Paths.Kubeconfig("load-balancer.conf"))
        );
        return new(
            [
                .. hosts.Select(host => new Member(
                    host.Name,
                    HostIdentity.IsControlPlane(host.Paths),
                    host.Authorities.Root,
                    new HostAgent(host.Paths, Environment.ProcessPath!, steps, time) { Kubeconfig = kubeconfig }
                )),
            ],
            isWhole
        );
    }

    public static async Task<CredentialHosts> OfAsync(ClusterMachines machines, ISteps steps, CancellationToken cancel)
    {
        var hosts = machines.Hosts.Where(host => host.Entry.Role is ClusterFileRole.ControlPlane or ClusterFileRole.Witness).ToList();
        var connected = await ClusterMachines.OnEachAsync(hosts, ClusterMachines.ConnectedAsync, cancel);
        return new(
            [
                .. connected.Select(c => new Member(
                    c.Host.Name,
                    c.Host.Entry.Role == ClusterFileRole.ControlPlane,
                    "/",
                    new Remote(c.Host, c.Problem, steps)
                )),
            ],
            isWholeCluster: true
        );
    }

    /// <exception cref="ClusterException">No control plane can sign.</exception>
    public async Task<IssuedKubeconfig> IssueAsync(string user, string[] groups, TimeSpan lifetime, CancellationToken cancel)
    {
        var (issued, problem) = await AskAnyAsync(All, new IssueKubeconfig(user, groups, lifetime), cancel);
        return issued ?? throw new ClusterException(problem!);
    }

    /// <returns>The answer of the first control plane that has one, or why the first had none.</returns>
    internal static async Task<(T? Value, string? Problem)> AskAnyAsync<T>(
        IEnumerable<Member> hosts,
        Request<T> request,
        CancellationToken cancel
    )
        where T : class
    {
        string? first = null;
        foreach (var host in hosts.Where(host => host.IsControlPlane))
        {
            var (_, value, problem) = await host.TryAskAsync(request, cancel);
            if (problem is null)
                return (value, null);
            first ??= problem;
        }
        return (null, first);
    }

    /// <param name="Authorities">The root of the host that has the CA's key for it.</param>
    internal sealed record Member(string Name, bool IsControlPlane, string Authorities, IAgent Agent)
    {
        public async Task<(Member Host, T? Value, string? Problem)> TryAskAsync<T>(Request<T> request, CancellationToken cancel)
            where T : notnull
        {
            try
            {
                return (this, await Agent.AskAsync(request, cancel), null);
            }
            catch (Exception failure) when (failure is ClusterException or IOException or Admin.Pki.PkiException)
            {
                return (this, default, failure.Message);
            }
        }
    }

    /// <summary>It waits for no other command's turn: a leak is more urgent than an upgrade.</summary>
    private sealed class Remote(SshHost host, string? unreachable, ISteps steps) : IAgent
    {
        public async Task<T> AskAsync<T>(Request<T> request, CancellationToken cancel)
            where T : notnull
        {
            try
            {
                return unreachable is null
                    ? await new HostBallast(host, steps.Warn).AskAsync(request, cancel, inTurn: false)
                    : throw new ClusterException(unreachable);
            }
            catch (ClusterException unknown) when (unknown.Message.EndsWith(HostAgent.UnknownRequest, StringComparison.Ordinal))
            {
                throw new ClusterException($"{host.Name} has a build of Ballast that is too old for this: upgrade it with ballast apply");
            }
        }
    }
}
