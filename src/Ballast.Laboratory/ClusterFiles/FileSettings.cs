using Ballast.Admin.Configuration;

namespace Ballast.Laboratory.ClusterFiles;

/// <param name="Arguments">Beside those that <c>up</c> gives every kubelet.</param>
/// <param name="HasOwnTaints">As in <see cref="HostConfiguration"/>.</param>
public sealed record KubeletFlags(IReadOnlyList<KeyValuePair<string, string>> Arguments, bool HasOwnTaints);

/// <summary>What a cluster of <c>up</c> keeps of its file, for the commands that come without it.</summary>
/// <param name="cluster">A ClusterConfiguration.</param>
/// <param name="kubelet">A KubeletConfiguration, or null.</param>
/// <param name="proxy">A KubeProxyConfiguration, or null.</param>
/// <param name="kubelets">By host.</param>
public sealed class FileSettings(string cluster, string? kubelet, string? proxy, IReadOnlyDictionary<string, KubeletFlags> kubelets)
{
    public string Cluster { get; } = cluster;

    public string? Kubelet { get; } = kubelet;

    public string? Proxy { get; } = proxy;

    public IReadOnlyDictionary<string, KubeletFlags> Kubelets { get; } = kubelets;

    internal ClusterConfiguration Configuration =>
        field ??= ClusterConfiguration.Parse(Cluster, "cluster.json") with { KubeletConfiguration = Kubelet, ProxyConfiguration = Proxy };
}
