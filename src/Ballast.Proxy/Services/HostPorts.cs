using System.Net;
using Ballast.Client.Informers;
using Ballast.Proxy.Kernel;
using k8s.Models;

namespace Ballast.Proxy.Services;

/// <param name="HostIP">Null for all addresses of the node.</param>
/// <param name="Protocol">As nft writes it.</param>
/// <param name="Port">The node's port.</param>
/// <param name="Target">The pod's address and port.</param>
internal sealed record HostPort(IPAddress? HostIP, string Protocol, int Port, IPEndPoint Target);

/// <summary>
/// A second copy of the rules that the CNI plugin portmap writes for host ports. The plugin runs only when a pod starts, so nobody would
/// write them again after a firewall has flushed them.
/// </summary>
/// <remarks>The plugin's rules come first: they are there before the API knows the pod's address, and while the API is down.</remarks>
/// <param name="pods">The pods of this node.</param>
internal sealed class HostPorts(Informer<V1Pod> pods)
{
    private const string Chain = "host-ports";

    public void OnChange(Action changed) =>
        pods.AddHandler(pod => Compare(null, pod, changed), (was, now) => Compare(was, now, changed), pod => Compare(pod, null, changed));

    /// <summary>A pod outside the node's ranges is another plugin's. Of two pods with one port, the newer one comes first.</summary>
    public List<HostPort> Within(IReadOnlyList<IPNetwork> ranges) =>
        [
            .. from pod in pods.Store.List()
            from port in Of(pod)
            where ranges.Any(range => range.Contains(port.Target.Address))
            orderby pod.CreationTimestamp() descending, pod.Uid()
            select port,
        ];

    public static IEnumerable<NftObject> Rules(IEnumerable<HostPort> ports, IReadOnlyList<IPNetwork> ranges, string masquerade) =>
        ports.GroupBy(port => IPFamily.Of(port.Target.Address)).SelectMany(family => Rules(family.Key, family, ranges, masquerade));

    private static IEnumerable<NftObject> Rules(
        IPFamily ip,
        IEnumerable<HostPort> ports,
        IReadOnlyList<IPNetwork> ranges,
        string masquerade
    )
    {
        var loopback = ip == IPFamily.V4 ? "127.0.0.0/8" : "::1";
        // The answer to these would not come back through the rules.
        var near = string.Join(", ", ranges.Where(ip.Has).Select(range => range.InRule).Append(loopback));
        var rules =
            from port in ports
            let match = $"{(port.HostIP is { } host ? $"{ip} daddr {host.InRule} " : "")}{port.Protocol} dport {port.Port}"
            from rule in new[] { $"{match} {ip} saddr {{ {near} }} {masquerade}", $"{match} dnat to {port.Target.InRule}" }
            select rule;
        yield return new NftChain(ip, Chain, rules);
        var local = $"fib daddr type local jump {Chain}";
        var notLoopback = $"{ip} daddr != {loopback}";
        yield return new NftChain(ip, $"{Chain}-prerouting", $"{notLoopback} {local}") { Hook = "nat hook prerouting priority -90" };
        // The kernel cannot route from ::1 to a pod. For IPv4, portmap has set route_localnet.
        yield return new NftChain(ip, $"{Chain}-output", ip == IPFamily.V4 ? local : $"{notLoopback} {local}")
        {
            Hook = "nat hook output priority -90",
        };
    }

    private static void Compare(V1Pod? was, V1Pod? now, Action changed)
    {
        if (!Of(was).SequenceEqual(Of(now)))
            changed();
    }

    private static IEnumerable<HostPort> Of(V1Pod? pod) =>
        pod is not { Spec.HostNetwork: not true, Status.Phase: not ("Succeeded" or "Failed") }
            ? []
            : from container in (pod.Spec.Containers ?? []).Concat(pod.Spec.InitContainers ?? [])
            from port in container.Ports ?? []
            where Parsed.Port(port.HostPort) is not null && Parsed.Port(port.ContainerPort) is not null
            let host = Parsed.Address(port.HostIP)
            where host is not null || string.IsNullOrEmpty(port.HostIP)
            from address in Parsed.Addresses(pod.Status.PodIPs?.Select(ip => ip.Ip))
            where host is null || host.AddressFamily == address.AddressFamily
            let only = IPAddress.Any.Equals(host) || IPAddress.IPv6Any.Equals(host) ? null : host
            select new HostPort(only, Parsed.Protocol(port.Protocol), port.HostPort!.Value, new(address, port.ContainerPort));
}
