using Ballast.Admin.Configuration;
using Ballast.Laboratory.Network;

namespace Ballast.Laboratory.Clusters;

/// <summary>The addresses and ranges that follow from the subnet of a <see cref="ClusterSpec"/>.</summary>
public static class ClusterAddresses
{
    extension(ClusterSpec spec)
    {
        /// <summary>Where the hosts reach this machine.</summary>
        internal string MachineAddress => $"{spec.Network}.{spec.Subnet}.254";

        /// <summary>That of the hosts' IPv4 addresses.</summary>
        internal int PrefixLength => spec.HasRoutedZones ? RoutedZones.PrefixLength : 24;

        /// <summary>The subnets of all hosts.</summary>
        internal string IPv6Hosts => $"{spec.IPv6Prefix}::/60";

        internal string IPv6Services => $"{spec.IPv6Prefix}:96::/112";

        internal string OwnPodSubnet => spec.InEachFamily(ClusterConfiguration.DefaultPodSubnet, $"{spec.IPv6Prefix}:100::/56");

        /// <summary>Unique local addresses (RFC 4193), which never leave the cluster's switch.</summary>
        internal string IPv6Prefix => $"fd62:6c73:{spec.Subnet}";

        /// <summary>Null without <see cref="ClusterSpec.DualStack"/>.</summary>
        internal string? IPv6AddressOf(ClusterHost host) =>
            !spec.DualStack ? null
            : spec.HasRoutedZones && RoutedZones.BlockOf(host) is > 0 and var zone ? $"{spec.IPv6Prefix}:{zone}::{host.Number}"
            : $"{spec.IPv6Prefix}::{host.Number}";

        internal string InEachFamily(string ipv4, string? ipv6) =>
            spec.DualStack && !ipv4.Contains(',', StringComparison.Ordinal) ? $"{ipv4},{ipv6}" : ipv4;

        /// <summary>The address that the load balancers share, with its prefix; null if there are fewer than two.</summary>
        public string? VirtualAddress => spec.HasNetwork && spec.Front is not null ? $"{spec.FrontAddress}/{spec.PrefixLength}" : null;

        private string FrontAddress => $"{spec.Network}.{spec.Subnet}.1";

        /// <summary>For Services of type LoadBalancer. Routed zones share no link, so without BGP they get the nodes' addresses.</summary>
        internal string[] Pool =>
            spec.HasBgp ? spec.PoolOf(8, 29)
            : spec.HasNetwork && !spec.HasRoutedZones ? spec.PoolOf(210, 249)
            : [];

        private string[] PoolOf(int first, int last) =>
            spec.InEachFamily(
                    $"{spec.Network}.{spec.Subnet}.{first}-{spec.Network}.{spec.Subnet}.{last}",
                    $"{spec.IPv6Prefix}::210-{spec.IPv6Prefix}::237"
                )
                .Split(',');

        /// <summary>The endpoint that it was made with, unless that was announced by BGP.</summary>
        internal ApiEndpoint FirstEndpoint =>
            new(
                spec.ControlPlaneEndpoint ?? $"{spec.FrontAddress}:{ClusterConfiguration.DefaultPort}",
                spec.ControlPlanesHoldAddress ? spec.FrontAddress : null
            );
    }
}
