using System.Net;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;

namespace Ballast.Apply.Agent;

/// <summary>A <see cref="ClusterConfiguration"/> on its way to a host.</summary>
internal sealed record ClusterDocuments(string Cluster, string? Kubelet, string? Proxy)
{
    public static ClusterDocuments Of(ClusterConfiguration cluster) =>
        new(cluster.Render(), cluster.KubeletConfiguration, cluster.ProxyConfiguration);

    public ClusterConfiguration Read() =>
        ClusterConfiguration.Parse(Cluster, "the cluster's file") with
        {
            KubeletConfiguration = Kubelet,
            ProxyConfiguration = Proxy,
        };
}

/// <summary>What the file says of one host, on its way there.</summary>
internal sealed record HostEntry(string? Name, string Address, ClusterFileRole Role)
{
    public IReadOnlyList<KeyValuePair<string, string>> KubeletArguments { get; init; } = [];

    public bool HasOwnTaints { get; init; }

    public string? CriSocket { get; init; }

    public IReadOnlyList<string> IgnoredChecks { get; init; } = [];

    public static HostEntry Of(ClusterFile file, ClusterFileHost host)
    {
        var settings = file.SettingsOf(host);
        return new(host.Name, host.Address.ToString(), host.Role)
        {
            KubeletArguments = settings.KubeletArguments,
            HasOwnTaints = settings.HasOwnTaints,
            CriSocket = settings.CriSocket,
            IgnoredChecks = settings.IgnorePreflightErrors,
        };
    }

    public HostConfiguration Settings() =>
        new()
        {
            Name = Name ?? "",
            AdvertiseAddress = IPAddress.Parse(Address),
            KubeletArguments = KubeletArguments,
            HasOwnTaints = HasOwnTaints,
            CriSocket = CriSocket,
            IgnorePreflightErrors = IgnoredChecks,
            Runtime = Role is ClusterFileRole.ControlPlane or ClusterFileRole.Worker ? PodRuntime.Containerd : PodRuntime.Hollow,
        };
}
