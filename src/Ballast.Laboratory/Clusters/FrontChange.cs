using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Setup;
using Ballast.ComponentBase.VirtualAddresses;

namespace Ballast.Laboratory.Clusters;

/// <summary>
/// Reconciles a front load balancer with the spec: its credentials, its implementation, and its API server list if it cannot
/// discover them itself.
/// </summary>
/// <param name="front">The load balancer's host.</param>
/// <param name="program">Full path of the ballast executable.</param>
internal sealed class FrontChange(ClusterSpec spec, ClusterHost front, ClusterDirectory directory, string program, TimeProvider time)
{
    private readonly HostPaths _paths = directory.Paths(front);

    public async Task RunAsync(CancellationToken cancel)
    {
        var files = new HostFiles(spec.Configuration, directory.HostOf(front), time);
        var first = directory.Paths(spec.ControlPlaneHosts.First());
        files.Pki.CopyShared(first, file => file == "ca.crt");
        files.Kubeconfig("load-balancer.conf", FrontCredentials.User, first);
        var haproxy = spec.LoadBalancer == LoadBalancerKind.Haproxy ? new HAProxyFront(spec, front, _paths) : null;
        haproxy?.Configure();
        var daemon = new HostDaemons(spec, front, _paths, program).Daemon();
        var running = new HostProcesses(_paths).List().Where(p => p.Component == daemon.Name).SelectMany(p => p.Command().Take(1)).ToList();
        // Switching to another build of the same program is left to upgrades.
        if (running.Any(r => Path.GetFileName(r) != Path.GetFileName(daemon.Command[0])) || HasOtherGracePeriod())
            await daemon.RestartAsync(_paths, time, cancel);
        else
            haproxy?.ReloadOld();
    }

    /// <summary>A file that says nothing changes nothing.</summary>
    private bool HasOtherGracePeriod() =>
        spec.Configuration.VirtualAddressGracePeriod is { } period
        && new HostProcesses(_paths)
            .List()
            .Where(process => process.Component == HostBalancer.VirtualAddressHolder)
            .Any(process => !VipGracePeriod.IsIn(process.Command(), period));
}
