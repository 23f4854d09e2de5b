using Ballast.Admin;
using Ballast.Admin.LoadBalancers;
using Ballast.Laboratory.Network;

namespace Ballast.Laboratory.Clusters;

/// <summary>Lays out the hosts of a <see cref="ClusterSpec"/> by their counts, and changes those.</summary>
public static class ClusterScaling
{
    extension(ClusterSpec spec)
    {
        /// <summary>Lays out the hosts: names, addresses and zones.</summary>
        /// <param name="options">The requested options.</param>
        /// <param name="subnet">The third octet of all addresses.</param>
        /// <param name="network">The first two octets.</param>
        public static ClusterSpec Create(ClusterOptions options, int subnet, string network = HostRange.Loopback)
        {
            var net = $"{network}.{subnet}";
            var etcd = options.Topology == Topology.External ? options.EtcdMembers : 0;
            return new()
            {
                Name = options.Name,
                KubernetesVersion = options.KubernetesVersion.ToString(),
                ControlPlanes = options.ControlPlanes,
                Workers = options.Workers,
                Topology = options.Topology,
                Zones = options.Zones,
                DualStack = options.DualStack,
                HasRoutedZones = options.RoutedZones,
                EncryptSecrets = options.EncryptSecrets,
                KeyAlgorithm = options.KeyAlgorithm,
                Subnet = subnet,
                Network = network,
                LoadBalancer = options.LoadBalancer,
                ControlPlaneEndpoint = options.ControlPlaneEndpoint,
                Hosts =
                [
                    .. options.LoadBalancer == LoadBalancerKind.External ? Enumerable.Empty<ClusterHost>()
                    : network == HostRange.Loopback ? [new("load-balancer", HostRole.LoadBalancer, $"{net}.1", "")]
                    : Enumerable
                        .Range(1, 2)
                        .Select(i => new ClusterHost($"load-balancer-{i}", HostRole.LoadBalancer, $"{net}.{1 + i}", "")),
                    .. Enumerable.Range(0, etcd).Select(i => Host(HostRole.Etcd, i, net, options.Zones, options.RoutedZones)),
                    .. Enumerable
                        .Range(0, options.ControlPlanes)
                        .Select(i => Host(HostRole.ControlPlane, i, net, options.Zones, options.RoutedZones)),
                    .. Enumerable.Range(0, options.Workers).Select(i => Host(HostRole.Worker, i, net, options.Zones, options.RoutedZones)),
                ],
            };
        }

        /// <summary>The spec for new host counts: missing hosts are joining, surplus hosts are leaving.</summary>
        /// <exception cref="ClusterException">The zones' subnets have no room for them.</exception>
        public ClusterSpec Scaled(int controlPlanes, int workers)
        {
            if (spec.Leaving is not null)
                return (controlPlanes, workers) == (spec.ControlPlanes, spec.Workers)
                    ? spec
                    : throw new ClusterException(
                        $"the hosts of \"{spec.Name}\" are named in a file: add or remove them there, and run up -f",
                        2
                    );
            if (spec.HasRoutedZones)
                RoutedZones.RequireRoom(spec.Zones, workers);
            var missing = Missing(HostRole.ControlPlane, controlPlanes).Concat(Missing(HostRole.Worker, workers)).ToList();
            var joining = (spec.Joining ?? []).Concat(missing.Select(h => h.Name)).ToList();
            return spec with
            {
                ControlPlanes = controlPlanes,
                Workers = workers,
                Hosts = [.. spec.Hosts, .. missing],
                Joining = joining.Count == 0 ? null : joining,
            };

            IEnumerable<ClusterHost> Missing(HostRole role, int wanted) =>
                spec.Hosts.Count(h => h.Role == role) is var there && wanted > there
                    ? Enumerable
                        .Range(there, wanted - there)
                        .Select(i => Host(role, i, $"{spec.Network}.{spec.Subnet}", spec.Zones, spec.HasRoutedZones))
                    : [];
        }

        /// <summary>The last numbers of the addresses that hosts of a role can have, on one subnet.</summary>
        internal static IEnumerable<int> NumbersOf(HostRole role) =>
            role switch
            {
                HostRole.ControlPlane => Enumerable.Range(11, 40),
                HostRole.Worker => Enumerable.Range(101, 100),
                _ => Enumerable.Range(51, 50),
            };

        /// <summary>The spec after the host has joined.</summary>
        public ClusterSpec Joined(ClusterHost host) =>
            spec with
            {
                Joining = spec.Joining?.Where(n => n != host.Name).ToList() is { Count: > 0 } left ? left : null,
            };

        /// <summary>The spec after the host has been removed.</summary>
        public ClusterSpec Without(ClusterHost host) => spec.Joined(host) with { Hosts = [.. spec.Hosts.Where(h => h.Name != host.Name)] };
    }

    /// <param name="role">What it runs.</param>
    /// <param name="index">Counted from 0 among those of its role.</param>
    /// <param name="net">The first three octets of its address.</param>
    /// <param name="zones">The number of zones.</param>
    /// <param name="isRouted">Whether they are subnets.</param>
    private static ClusterHost Host(HostRole role, int index, string net, int zones, bool isRouted)
    {
        var name = role switch
        {
            HostRole.Etcd => "etcd",
            HostRole.ControlPlane => "control-plane",
            _ => "worker",
        };
        var number = isRouted ? RoutedZones.NumberOf(role, index, zones) : ClusterSpec.NumbersOf(role).First() + index;
        return new($"{name}-{index + 1}", role, $"{net}.{number}", $"zone-{index % zones + 1}");
    }
}
