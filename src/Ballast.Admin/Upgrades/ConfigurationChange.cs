using Ballast.Admin.Configuration;
using Ballast.ComponentBase;
using Ballast.ComponentBase.Commands;

namespace Ballast.Admin.Upgrades;

/// <summary>A change to the cluster's configuration: the flags of components, from a kubeadm file or one by one.</summary>
/// <param name="File">Its flags, volumes, variables and DNS settings replace the current ones; null for none.</param>
/// <param name="Arguments"><c>kube-apiserver:v=2</c> sets a flag, <c>kube-apiserver:v-</c> removes it.</param>
public sealed record ConfigurationChange(ClusterConfiguration? File, IReadOnlyList<string> Arguments)
{
    public static ConfigurationChange None { get; } = new(null, []);

    /// <summary>Wins over the file's; null for the file's, or else the cluster's.</summary>
    public KubernetesVersion? KubernetesVersion { get; init; }

    /// <summary>Go back to an earlier version of Kubernetes even if objects use what it lacks.</summary>
    public bool Force { get; init; }

    /// <exception cref="ClusterException">It asks for what an upgrade cannot change.</exception>
    public ClusterConfiguration On(ClusterConfiguration current)
    {
        var wanted = File is null
            ? current
            : ClusterConfiguration.Components.Aggregate(Agreeing(current, File), (all, component) =>
                all.With(component, File.ArgumentsOf(component))
            );
        if (File is not null)
            wanted = (File.ApiPort == ClusterConfiguration.DefaultPort ? wanted.WithApiPort(current.ApiPort) : wanted) with
            {
                Volumes = File.Volumes,
                Variables = File.Variables,
                Dns = File.Dns,
                HasCisProfile = File.HasCisProfile,
                ForwardRules = File.ForwardRules ?? current.ForwardRules,
                LoadBalancerServices = File.LoadBalancerServices ?? current.LoadBalancerServices,
                VirtualAddressGracePeriod = File.VirtualAddressGracePeriod ?? current.VirtualAddressGracePeriod,
                EvictDeadNodes = File.EvictDeadNodes ?? current.EvictDeadNodes,
                Fencing = File.Fencing ?? current.Fencing,
                EtcdSelfRepair = File.EtcdSelfRepair ?? current.EtcdSelfRepair,
            };
        wanted = Arguments.Aggregate(wanted, With) with
        {
            KubernetesVersion = KubernetesVersion ?? File?.KubernetesVersion ?? current.KubernetesVersion,
        };
        EtcdOverrideChecks.RefuseMovingLeases(current, wanted);
        if (AddressChecks.ProblemOfVirtualAddress(wanted) is { } problem)
            throw new ClusterException($"the virtual address would stop working: {problem}", 2);
        if (File is not null && DnsChecks.Problems(wanted).ToList() is [var (field, misfit), ..])
            throw new ClusterException($"dns.{field}: {misfit}", 2);
        return wanted.ApiPort == current.ApiPort
            ? wanted
            : throw new ClusterException(
                $"the API servers listen on port {current.ApiPort}, and an upgrade cannot change their secure-port",
                2
            );
    }

    /// <summary>Whether there is anything to store. A file also mends DNS settings that somebody has edited into nonsense.</summary>
    /// <inheritdoc cref="On" path="/exception"/>
    public bool Changes(ClusterConfiguration current) =>
        On(current) is var wanted && (wanted.Render() != current.Render() || wanted.Dns != current.Dns);

    /// <summary>Clients and pods rely on certificate names, addresses and networks, so an upgrade must not change them.</summary>
    private static ClusterConfiguration Agreeing(ClusterConfiguration current, ClusterConfiguration file)
    {
        var unset = new ClusterConfiguration();
        foreach (
            var (field, value) in new (string, Func<ClusterConfiguration, string>)[]
            {
                ("clusterName", c => c.ClusterName),
                ("controlPlaneEndpoint", c =>
                    c.ControlPlaneEndpoint.Replace($":{ClusterConfiguration.DefaultPort}", $":{current.ApiPort}", StringComparison.Ordinal)
                ),
                ("virtualAddress", c => $"{c.VirtualAddress}"),
                (BgpSettings.Field, c => $"{c.Bgp}"),
                ("networking.dnsDomain", c => c.DnsDomain),
                ("networking.serviceSubnet", c => c.ServiceSubnet),
                ("networking.podSubnet", c => c.PodSubnet),
                ("dns.disabled", c => c.DnsDisabled ? "true" : "false"),
                ("podNetwork.disabled", c => c.PodNetworkDisabled ? "true" : "false"),
                ("proxy.disabled", c => c.ProxyDisabled ? "true" : "false"),
                ("encryptionAlgorithm", c => c.KeyAlgorithm.ToString()),
                ("etcd.external.endpoints", c => string.Join(", ", c.ExternalEtcd?.Endpoints ?? [])),
                ("etcd.local.dataDir", c => c.EtcdDataDir),
                ("etcd.local.serverCertSANs", c => string.Join(", ", c.EtcdServerSans)),
                ("etcd.local.peerCertSANs", c => string.Join(", ", c.EtcdPeerSans)),
                ("apiServer.certSANs", c => string.Join(", ", c.CertSans)),
            }
        )
        {
            if (value(file) != value(unset) && value(file) != value(current))
                throw new ClusterException(
                    $"{field} is \"{value(file)}\" in the file and \"{value(current)}\" in the cluster: an upgrade changes only "
                        + "programs and flags",
                    2
                )
                {
                    Hint =
                        field is "controlPlaneEndpoint" or "virtualAddress" ? "ballast apply changes the endpoint"
                        : field == BgpSettings.Field ? "ballast apply changes it"
                        : null,
                };
        }
        return current;
    }

    private static ClusterConfiguration With(ClusterConfiguration configuration, string argument)
    {
        if (
            argument.Split(':', 2) is not [var component, { Length: > 0 } flag]
            || (!flag.Contains('=', StringComparison.Ordinal) && flag[^1] != '-')
        )
            throw new ClusterException(
                $"\"{argument}\" is not of the form COMPONENT:FLAG=VALUE, like kube-apiserver:v=2, or COMPONENT:FLAG- to remove a flag",
                2
            );
        if (!ClusterConfiguration.Components.Contains(component))
        {
            throw new ClusterException(
                $"there is no component \"{component}\""
                    + (
                        CommandLine.Nearest(component, ClusterConfiguration.Components) is { } nearest
                            ? $", did you mean {nearest}?"
                            : $": choose from {string.Join(", ", ClusterConfiguration.Components)}"
                    ),
                2
            );
        }
        var equals = flag.IndexOf('=', StringComparison.Ordinal);
        var name = (equals < 0 ? flag[..^1] : flag[..equals]).TrimStart('-');
        var others = configuration.ArgumentsOf(component).Where(a => a.Key != name);
        if (equals >= 0)
            others = others.Append(KeyValuePair.Create(name, flag[(equals + 1)..]));
        else if (configuration.ArgumentsOf(component).All(a => a.Key != name))
            throw new ClusterException($"{component} has no flag \"{name}\" to remove: it has {Given(configuration, component)}", 2);
        return configuration.With(component, [.. others]);
    }

    private static string Given(ClusterConfiguration configuration, string component) =>
        configuration.ArgumentsOf(component) is { Count: > 0 } some ? string.Join(", ", some.Select(a => a.Key)) : "none";
}
