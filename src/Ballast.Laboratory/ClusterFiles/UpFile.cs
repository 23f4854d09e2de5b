using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Apply.AddOns;
using Ballast.Laboratory.Clusters;

namespace Ballast.Laboratory.ClusterFiles;

/// <summary>A cluster's file as <c>up</c> takes it.</summary>
public sealed class UpFile
{
    /// <summary>The keys that are flags too.</summary>
    private static readonly string[] Flags =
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

    private readonly ClusterFile _file;

    private UpFile(ClusterFile file) => (_file, AddOns, Described) = (file, new(file), file.Given.Except(Flags).Any() ? new(file) : null);

    /// <summary>What has no effect, or is likely a mistake.</summary>
    public IEnumerable<string> Warnings => [.. _file.Warnings, .. AddOns.Warnings, .. Described?.Omissions ?? []];

    /// <summary>The names of the options that the file sets.</summary>
    public IEnumerable<string> Given =>
        _file
            .Given.Intersect(Flags)
            .Where(key => key != "controlPlaneEndpoint" || Endpoint is not null)
            .Union(NamesHosts ? ["topology"] : [])
            .Select(key => "--" + string.Concat(key.Select(c => char.IsUpper(c) ? $"-{char.ToLowerInvariant(c)}" : $"{c}")));

    public ClusterOptions Options
    {
        get
        {
            var own = _file.Laboratory;
            var defaults = new ClusterOptions();
            var options = new ClusterOptions
            {
                Name = _file.Name
                    ?? (_file.Cluster.ClusterName is var name && name != new ClusterConfiguration().ClusterName ? name : defaults.Name),
                KubernetesVersion = _file.Cluster.KubernetesVersion ?? defaults.KubernetesVersion,
                ControlPlanes = own.ControlPlanes ?? defaults.ControlPlanes,
                Workers = own.Workers ?? defaults.Workers,
                Zones = own.Zones ?? defaults.Zones,
                RoutedZones = own.RoutedZones ?? defaults.RoutedZones,
                Topology = Choice<Topology>(own.Topology) ?? defaults.Topology,
                KeyAlgorithm = _file.Cluster.KeyAlgorithm,
                AllowEvenEtcd = _file.AllowEvenEtcd,
                EncryptSecrets = _file.EncryptSecrets,
                LoadBalancer = Choice<LoadBalancerKind>(own.LoadBalancer) ?? defaults.LoadBalancer,
                ControlPlaneEndpoint = Endpoint,
                Network = Choice<HostNetworkKind>(own.Network),
                Runtime = Choice<PodRuntime>(own.Runtime),
                DualStack = own.DualStack == true || Described?.IsDualStack == true,
                Monitoring = own.Monitoring,
                Tracing = own.Tracing ?? defaults.Tracing,
                Described = Described,
            };
            return !NamesHosts
                ? options
                : options with
                {
                    ControlPlanes = _file.ControlPlanes.Count(),
                    Workers = _file.Hosts.Count(host => host.Role == ClusterFileRole.Worker),
                    Zones = _file.Hosts.DistinctBy(host => host.Zone).Count(),
                    Topology = Described!.Topology!.Value,
                    AllowEvenEtcd = true, // The reader has counted them, with the witnesses.
                };
        }
    }

    internal AddOnFiles AddOns { get; }

    /// <summary>Null if the file says only what flags can say.</summary>
    internal DescribedCluster? Described { get; }

    private bool NamesHosts => _file.Hosts.Count > 0;

    /// <summary>Beside hosts it is that of the real cluster, unless the file asks <c>up</c> to use it.</summary>
    private string? Endpoint =>
        _file.Cluster.ControlPlaneEndpoint is { Length: > 0 } endpoint
        && (_file.Laboratory.LoadBalancer == "external" || (!NamesHosts && _file.VirtualAddress is null))
            ? endpoint
            : null;

    /// <exception cref="ClusterException">The file, or one that it names, is unreadable or invalid.</exception>
    public static UpFile Read(string path, ComponentDocuments? components = null) =>
        new(ClusterFile.Read(path, ClusterFileUse.Laboratory, components));

    private static T? Choice<T>(string? name)
        where T : struct, Enum => name is null ? null : Enum.Parse<T>(name, ignoreCase: true);
}
