using Ballast.Admin.Configuration;
using Ballast.Laboratory.Clusters;

namespace Ballast.Laboratory.Network;

/// <summary>The shell commands that give a new namespace of <see cref="ClusterNetwork"/> its addresses and routes.</summary>
internal sealed class HostInterfaces(ClusterSpec spec)
{
    public string Of(ClusterHost host)
    {
        // Without a default route, a connection to a Service would fail before kube-proxy's rules see it.
        var services = spec
            .Configuration.ServiceSubnet.Split(',')
            .Select(range => range == spec.ServiceSubnet ? ClusterConfiguration.DefaultServiceSubnet : range);
        List<string> commands = [.. AddressesOf(host), .. services.Select(range => $"route add {range} dev eth0")];
        if (!spec.HasRoutedZones)
            return Batch(commands);

        var router = RoutedZones.RouterIn(spec, RoutedZones.BlockOf(host));
        // This machine is on every subnet's link, which is how it finds a worker for the Services.
        commands.AddRange($"route add {spec.Network}.{spec.Subnet}.0/24 via {router.Address}", $"route add {spec.MachineAddress} dev eth0");
        if (!spec.DualStack)
            return Batch(commands);
        commands.Add($"route add {spec.IPv6Hosts} via {spec.IPv6AddressOf(router)}");
        // No setting keeps an IPv6 router from sending redirects.
        return Sysctl("ipv6/conf/eth0/accept_redirects", 0) + Batch(commands);
    }

    /// <summary>It knows no pod ranges. All subnets are on its one interface, so a redirect would let hosts go around it.</summary>
    public string OfRouter() =>
        Sysctl("ipv4/ip_forward", 1)
        + Sysctl("ipv4/conf/all/send_redirects", 0)
        + Sysctl("ipv4/conf/eth0/send_redirects", 0)
        + (spec.DualStack ? Sysctl("ipv6/conf/all/forwarding", 1) : "")
        + Batch(Enumerable.Range(0, spec.Zones + 1).SelectMany(block => AddressesOf(RoutedZones.RouterIn(spec, block))));

    private IEnumerable<string> AddressesOf(ClusterHost host)
    {
        yield return $"address add {host.Address}/{spec.PrefixLength} dev eth0";
        if (spec.IPv6AddressOf(host) is { } ipv6)
            yield return $"address add {ipv6}/64 dev eth0 nodad";
    }

    private static string Sysctl(string name, int value) => $"echo {value} >/proc/sys/net/{name}\n";

    private static string Batch(IEnumerable<string> commands) =>
        $"ip -batch - <<END\nlink set lo up\nlink set eth0 up\n{string.Join('\n', commands)}\nEND\n";
}
