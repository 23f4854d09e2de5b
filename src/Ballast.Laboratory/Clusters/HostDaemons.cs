using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.ComponentBase.VirtualAddresses;
using Ballast.Laboratory.Network;

namespace Ballast.Laboratory.Clusters;

/// <summary>A host's daemons: the load balancer and the virtual IP holder on load balancer hosts, the kubelet on all others.</summary>
internal sealed class HostDaemons(ClusterSpec spec, ClusterHost host, HostPaths paths, string program)
{
    /// <summary>Starts it if it is not running, and plugs the host in. True if it was started.</summary>
    public bool EnsureRunning()
    {
        if (!spec.HasNetwork)
            return StartPluggedIn();
        var network = new ClusterNetwork(spec);
        network.PlugIn([(host, paths)]);
        var started = StartPluggedIn();
        network.HoldToFaults(new(host.Name, host.IPAddress, paths));
        return started;
    }

    /// <summary>As above, for a host that is plugged in.</summary>
    internal bool StartPluggedIn()
    {
        if (host.Role == HostRole.LoadBalancer && spec.VirtualAddress is { } address)
            VirtualAddress(address).EnsureRunning(paths);
        return Daemon().EnsureRunning(paths);
    }

    /// <summary>The names of a host's daemons, regardless of implementation.</summary>
    public static IReadOnlyList<string> NamesOn(ClusterHost host) =>
        host.Role == HostRole.LoadBalancer
            ? [HostBalancer.Component, HostBalancer.VirtualAddressHolder]
            : ["kubelet", HostContainerd.Component];

    public Daemon Daemon() =>
        host.Role != HostRole.LoadBalancer
            ? Kubelet()
            : Front() with
            {
                Announcer = spec.VirtualAddress is { } address ? VirtualAddress(address) : null,
            };

    private Daemon Front() => spec.LoadBalancer == LoadBalancerKind.Haproxy ? new HAProxyFront(spec, host, paths).Daemon() : LoadBalancer();

    private Daemon LoadBalancer() =>
        new(
            HostBalancer.Component,
            [
                program,
                HostBalancer.Component,
                $"--bind-address={(spec.VirtualAddress is null ? host.Address : "0.0.0.0")}",
                "--secure-port=6443",
                $"--backends={string.Join(',', spec.ApiServers)}",
                $"--kubeconfig={paths.Kubeconfig("load-balancer.conf")}",
                $"--certificate-authority={paths.Pki("ca.crt")}",
                $"--state-file={paths.LoadBalancerState}",
                $"--status-bind-address={host.Address}:{HostBalancer.StatusPort}",
                .. spec.TracingEndpoint is { } collector ? new[] { $"--tracing-endpoint={collector}" } : [],
            ]
        );

    private Daemon VirtualAddress(string address) =>
        new(
            HostBalancer.VirtualAddressHolder,
            [
                program,
                "lb",
                "vip",
                $"--vip={address}",
                "--interface=eth0",
                .. VipGracePeriod.Arguments(spec.Configuration.VirtualAddressGracePeriod),
                $"--load-balancer-status={host.Address}:{HostBalancer.StatusPort}",
            ]
        );

    private Daemon Kubelet() =>
        KubeletDaemon.Of(
            new(host.Name, host.IPAddress, paths),
            program,
            host.Role == HostRole.ControlPlane && !spec.SettingsOf(host).HasOwnTaints,
            withApiServer: host.IsNode,
            spec.SettingsOf(host).RunsContainers,
            spec.SettingsOf(host).KubeletArguments
        );
}
