using System.Net;
using Ballast.ComponentBase.Linux;
using Ballast.Laboratory.Clusters;

namespace Ballast.Laboratory.Network;

/// <summary>
/// Lets this machine reach a cluster's Services. Their range is routed to one gateway address that every worker has. The machine uses
/// whichever worker answers its ARP request first, and asks again when that one stops answering. No process is involved.
/// </summary>
/// <remarks>
/// A multipath route would need a sysctl of the whole machine, and a kube-proxy on the machine would change its firewall. The machine's DNS
/// stays as it is, because all clusters are <c>cluster.local</c>, and <c>resolv.conf</c> usually belongs to another program.
/// </remarks>
/// <param name="spec">A cluster that runs containers.</param>
public sealed class ServiceAccess(ClusterSpec spec)
{
    /// <summary><c>ip netns exec NAME</c> shows the files of <c>NAME</c> in this folder in place of those in <c>/etc</c>.</summary>
    internal const string Overlays = "/etc/netns";

    private readonly ClusterNetwork _network = new(spec);

    /// <summary>Goes before a command that should resolve the cluster's names.</summary>
    public string CommandPrefix => $"ip netns exec {Path.GetFileName(_network.MachineNamespace)}";

    /// <summary>The IPv4 range of the Services.</summary>
    public IPNetwork Range => IPNetwork.Parse(spec.Configuration.ServiceSubnet.Split(',')[0]);

    /// <summary>Whether <see cref="TryOpen"/> has succeeded.</summary>
    public bool IsOpen => File.Exists(ResolverFile);

    private string Gateway => $"{spec.Network}.{spec.Subnet}.253";

    private string ResolverFile => Path.Combine(Overlays, Path.GetFileName(_network.MachineNamespace), "resolv.conf");

    /// <summary>Adds the route, which goes away with the cluster's link. Safe to repeat.</summary>
    /// <returns>False if this machine needs the range for something else.</returns>
    internal bool TryOpen()
    {
        var resolvers = File.Exists(ClusterNetwork.MachineResolvers) ? File.ReadAllText(ClusterNetwork.MachineResolvers) : "";
        if (HostRange.IsInUse(Range, _network.Switch, ClusterNetwork.Routes(), resolvers))
            return false;
        // By default, the kernel takes most of a minute to give up on a neighbour. It still looks for a missing one for 5 s.
        ClusterNetwork.Must(
            $"""
            ip ntable change name arp_cache dev {_network.Switch} base_reachable 500 delay_probe 200 retrans 200 mcast_probes 25
            ip route replace {Range} via {Gateway} dev {_network.Switch}
            """
        );
        var server = spec.Configuration.DnsAddress;
        var domain = spec.Configuration.DnsDomain;
        Directory.CreateDirectory(Path.GetDirectoryName(ResolverFile)!);
        AtomicFile.Write(
            ResolverFile,
            $"nameserver {server}\nsearch default.svc.{domain} svc.{domain}\noptions ndots:3\n",
            AtomicFile.Public
        );
        return true;
    }

    /// <summary>Makes a worker a gateway. Control planes stand in only if there are no workers.</summary>
    internal void Offer(ClusterHost host)
    {
        if (spec.RunsContainers && host.Role == (spec.Workers > 0 ? HostRole.Worker : HostRole.ControlPlane))
            Change(host, $"replace {Gateway}/32 dev lo");
    }

    /// <summary>For a host whose kernel goes on answering while nobody updates its rules.</summary>
    internal void Withdraw(ClusterHost host)
    {
        if (spec.RunsContainers)
            Change(host, $"flush dev lo to {Gateway}/32");
    }

    private void Change(ClusterHost host, string change) =>
        ClusterNetwork.Must(
            $"[ ! -e {ClusterNetwork.Names}/{_network.NamespaceOf(host)} ] || ip -n {_network.NamespaceOf(host)} address {change}"
        );
}
