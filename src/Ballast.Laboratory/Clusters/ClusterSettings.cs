using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.ComponentBase.VirtualAddresses;
using Ballast.Laboratory.Network;

namespace Ballast.Laboratory.Clusters;

/// <summary>A <see cref="ClusterSpec"/> as the configuration that the phases of <c>init</c> and <c>join</c> take.</summary>
public static class ClusterSettings
{
    extension(ClusterSpec spec)
    {
        /// <summary>
        /// A host's own configuration. Its pods get their addresses from a part of <see cref="ClusterConfiguration.DefaultPodSubnet"/> that
        /// stays fixed as other hosts are added or removed. A file's own range is divided by the controller manager.
        /// </summary>
        public HostConfiguration SettingsOf(ClusterHost host)
        {
            var named = spec.FromFile?.Kubelets.GetValueOrDefault(host.Name) ?? new([], HasOwnTaints: false);
            List<KeyValuePair<string, string>> own = [];
            if (spec.Configuration.PodSubnet == spec.OwnPodSubnet)
                own.Add(new("pod-cidr", spec.InEachFamily($"10.244.{host.Number}.0/24", $"{spec.IPv6Prefix}:1{host.Number:x2}::/64")));
            if (host.Zone.Length > 0)
                own.Add(new("node-labels", $"{ClusterFileHost.ZoneLabel}={host.Zone}"));
            own.AddRange(spec.RunsContainers ? spec.ContainerArguments(host) : []);
            own.RemoveAll(flag => flag.Key != "node-labels" && named.Arguments.Any(other => other.Key == flag.Key));
            return new()
            {
                Runtime = host.IsNode ? spec.Runtime : PodRuntime.Hollow,
                KubeletArguments = [.. own, .. named.Arguments],
                HasOwnTaints = named.HasOwnTaints,
            };
        }

        private KeyValuePair<string, string>[] ContainerArguments(ClusterHost host) =>
            [
                new("node-ip", spec.InEachFamily(host.Address, spec.IPv6AddressOf(host))),
                // A fork bomb would take down the machine, and all hosts with it.
                new("pod-max-pids", "4096"),
                new("image-pull-netns", new ClusterNetwork(spec).MachineNamespace),
                // The disk is mostly full of other things, so the defaults' percentages would evict pods for nothing.
                new("eviction-hard", "memory.available<100Mi,nodefs.available<1Gi"),
            ];

        /// <summary>Whether the hosts announce addresses to the router.</summary>
        internal bool HasBgp => spec.HasRoutedZones && spec.Described.Bgp is not null;

        private ClusterConfiguration Described => spec.FromFile?.Configuration ?? new();

        /// <summary>The configuration that individually joining hosts would get.</summary>
        public ClusterConfiguration Configuration =>
            (spec.ExtraArguments ?? new Dictionary<string, IReadOnlyList<KeyValuePair<string, string>>>()).Aggregate(
                spec.Described.WithEndpoint(spec.ServedEndpoints[0]) with
                {
                    ClusterName = spec.Name,
                    KubernetesVersion = ClusterConfiguration.ParseVersion(spec.KubernetesVersion),
                    ServiceSubnet = spec.InEachFamily(
                        spec.Described.ServiceSubnet == ClusterConfiguration.DefaultServiceSubnet
                            ? spec.ServiceSubnet ?? spec.Described.ServiceSubnet
                            : spec.Described.ServiceSubnet,
                        spec.IPv6Services
                    ),
                    PodSubnet = spec.InEachFamily(spec.Described.PodSubnet, $"{spec.IPv6Prefix}:100::/56"),
                    AdditionalEndpoints = [.. spec.ServedEndpoints.Skip(1)],
                    Bgp = spec.HasBgp ? LabRouter.StandingIn(spec.Described.Bgp!, spec) : null,
                    LoadBalancerServices = spec.Described.LoadBalancerServices is { Enabled: false }
                        ? new(Enabled: false, [])
                        : new(Enabled: true, [.. spec.Pool.Select(range => AddressRange.Parse(range)!)]),
                    CertSans =
                    [
                        .. spec.Fronts.Select(f => f.Name).Union(spec.Endpoints?.FormerFronts ?? []).Union(spec.Described.CertSans),
                    ],
                    KeyAlgorithm = spec.KeyAlgorithm,
                    WireGuard = spec.RunsContainers ? spec.Described.WireGuard : null,
                },
                (configuration, further) => configuration.With(further.Key, further.Value)
            );
    }
}
