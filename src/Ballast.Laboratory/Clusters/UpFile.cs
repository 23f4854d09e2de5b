using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;

namespace Ballast.Laboratory.Clusters;

/// <summary>A cluster's file as the options of <c>up</c>.</summary>
public static class UpFile
{
    private static readonly string[] Followed =
    [
        "name",
        "kubernetesVersion",
        "controlPlanes",
        "workers",
        "zones",
        "routedZones",
        "topology",
        "keyAlgorithm",
        "allowEvenEtcd",
        "encryptSecrets",
        "loadBalancer",
        "controlPlaneEndpoint",
        "network",
        "runtime",
        "dualStack",
        "monitoring",
        "tracing",
    ];

    /// <param name="path">The file.</param>
    /// <param name="given">Receives the names of the options that the file sets.</param>
    /// <exception cref="ClusterException">The file is unreadable or invalid. The message names every problem.</exception>
    public static ClusterOptions Read(string path, ISet<string> given)
    {
        var file = ClusterFile.Read(path, ClusterFileUse.Rehearsal);
        if (file.Given.Except(Followed).ToList() is [_, ..] others)
            throw new ClusterException($"{path}: up cannot follow {string.Join(", ", others)}", 2);
        var (own, defaults) = (file.Laboratory, new ClusterOptions());
        given.UnionWith(
            file.Given.Select(key => "--" + string.Concat(key.Select(c => char.IsUpper(c) ? $"-{char.ToLowerInvariant(c)}" : $"{c}")))
        );
        return new()
        {
            Name = file.Name ?? defaults.Name,
            KubernetesVersion = file.Cluster.KubernetesVersion ?? defaults.KubernetesVersion,
            ControlPlanes = own.ControlPlanes ?? defaults.ControlPlanes,
            Workers = own.Workers ?? defaults.Workers,
            Zones = own.Zones ?? defaults.Zones,
            RoutedZones = own.RoutedZones ?? defaults.RoutedZones,
            Topology = Choice<Topology>(own.Topology) ?? defaults.Topology,
            KeyAlgorithm = file.Cluster.KeyAlgorithm,
            AllowEvenEtcd = file.AllowEvenEtcd,
            EncryptSecrets = file.EncryptSecrets,
            LoadBalancer = Choice<LoadBalancerKind>(own.LoadBalancer) ?? defaults.LoadBalancer,
            ControlPlaneEndpoint = file.Cluster.ControlPlaneEndpoint is { Length: > 0 } endpoint ? endpoint : null,
            Network = Choice<HostNetworkKind>(own.Network),
            Runtime = Choice<PodRuntime>(own.Runtime),
            DualStack = own.DualStack ?? defaults.DualStack,
            Monitoring = own.Monitoring,
            Tracing = own.Tracing ?? defaults.Tracing,
        };
    }

    private static T? Choice<T>(string? name)
        where T : struct, Enum => name is null ? null : Enum.Parse<T>(name, ignoreCase: true);
}
