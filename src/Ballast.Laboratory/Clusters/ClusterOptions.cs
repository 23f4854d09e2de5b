using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Pki;
using Ballast.ComponentBase;
using Ballast.Laboratory.ClusterFiles;

namespace Ballast.Laboratory.Clusters;

/// <summary>How the hosts of a local cluster are networked.</summary>
public enum HostNetworkKind
{
    /// <summary>Network namespaces, each with an address of its own.</summary>
    Namespaces,

    /// <summary>Loopback addresses of the machine.</summary>
    Loopback,
}

/// <summary>The options of <c>ballast up</c>. <see cref="Check"/> validates them before anything is done.</summary>
public sealed record ClusterOptions
{
    public string Name { get; init; } = "ballast";

    public KubernetesVersion KubernetesVersion { get; init; } = KubernetesVersion.Latest;

    public int ControlPlanes { get; init; } = 3;

    public int Workers { get; init; } = 2;

    public Topology Topology { get; init; } = Topology.Stacked;

    public int Zones { get; init; } = 3;

    public KeyAlgorithm KeyAlgorithm { get; init; } = KeyAlgorithm.EcdsaP256;

    /// <summary>Whether Secrets are encrypted in etcd.</summary>
    public bool EncryptSecrets { get; init; }

    /// <inheritdoc cref="ClusterSpec.DualStack"/>
    public bool DualStack { get; init; }

    /// <inheritdoc cref="ClusterSpec.HasRoutedZones"/>
    public bool RoutedZones { get; init; }

    /// <summary>Whether a Prometheus runs for the cluster; null leaves it as it is.</summary>
    public bool? Monitoring { get; init; }

    /// <summary>Whether requests are traced from the load balancers to etcd.</summary>
    public bool Tracing { get; init; }

    public bool AllowEvenEtcd { get; init; }

    public LoadBalancerKind LoadBalancer { get; init; }

    /// <summary>Null for <see cref="HostNetworkKind.Namespaces"/> where the machine allows that.</summary>
    public HostNetworkKind? Network { get; init; }

    /// <summary>Null for <see cref="PodRuntime.Containerd"/> where the machine allows that.</summary>
    public PodRuntime? Runtime { get; init; }

    /// <summary>HOST:PORT of an external load balancer; null for any other.</summary>
    public string? ControlPlaneEndpoint { get; init; }

    /// <summary>What a file says beyond these options; null for nothing.</summary>
    public DescribedCluster? Described { get; init; }

    /// <summary>Stacked: one on each control plane. External: three, whatever the number of control planes.</summary>
    public int EtcdMembers => Topology == Topology.Stacked ? ControlPlanes : 3;

    /// <summary>Throws for invalid options and returns warnings for inadvisable ones.</summary>
    /// <exception cref="ClusterException">The message gives the reason and the fix.</exception>
    public IReadOnlyList<string> Check()
    {
        _ = ClusterName.Check(Name);
        Range("--control-planes", ControlPlanes, 1, 9);
        Range("--workers", Workers, 0, 100);
        Range("--zones", Zones, 1, 100);
        if (DualStack && Runtime == PodRuntime.Hollow)
            throw new ClusterException("--dual-stack needs containers, because hollow pods have no network: leave out --runtime hollow", 2);
        if (RoutedZones && Network == HostNetworkKind.Loopback)
            throw new ClusterException("--routed-zones needs hosts with a network of their own: leave out --network loopback", 2);
        if (EtcdMembers % 2 == 0 && !AllowEvenEtcd)
        {
            throw new ClusterException(
                $"{EtcdMembers} etcd members need {EtcdMembers / 2 + 1} for a quorum and survive the loss of {(EtcdMembers - 1) / 2}, "
                    + $"as {EtcdMembers - 1} would, with one more member that can fail: "
                    + $"choose {EtcdMembers - 1} or {EtcdMembers + 1} control planes, or add --allow-even-etcd",
                2
            );
        }
        return ControlPlanes == 1
            ? ["one control plane is not highly available: if it stops, so does the API; choose 3 or more to survive a failure"]
            : [];
    }

    /// <summary>Validates a new cluster's endpoint. An existing cluster keeps its own.</summary>
    /// <exception cref="ClusterException">The message gives the reason and the fix.</exception>
    public void CheckEndpoint()
    {
        if (LoadBalancer == LoadBalancerKind.External && ControlPlaneEndpoint is null)
            throw new ClusterException(
                "--load-balancer external needs --control-plane-endpoint HOST:PORT, the address of that load balancer",
                2
            );
        if (LoadBalancer != LoadBalancerKind.External && ControlPlaneEndpoint is not null)
            throw new ClusterException(
                $"--control-plane-endpoint {ControlPlaneEndpoint} needs --load-balancer external: any "
                    + "other load balancer is a host of the cluster, with an address of its own",
                2
            );
    }

    private static void Range(string flag, int value, int least, int most)
    {
        if (value < least || value > most)
            throw new ClusterException($"{flag} {value} is out of range: choose from {least} to {most}", 2);
    }
}
