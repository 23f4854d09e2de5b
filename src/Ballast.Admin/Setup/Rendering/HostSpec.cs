using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.ComponentBase;

namespace Ballast.Admin.Setup.Rendering;

/// <summary>All that a host is rendered from.</summary>
public sealed record HostSpec(ClusterConfiguration Cluster, Host Host, HostState State)
{
    /// <summary>The executable of its components; null for the one that its kubelet runs.</summary>
    public string? Program { get; init; }

    /// <summary>Its static pods, in rollout order.</summary>
    public IReadOnlyList<string> Components { get; init; } = [.. HostRenderer.Components.Where(State.Manifests.ContainsKey)];

    public HostPatches? Patches { get; init; } = State.Patches;

    /// <summary>Null leaves out the kubelet's files, and all units.</summary>
    public Daemon? Kubelet { get; init; }

    /// <summary>What its kubelet is about to get; null if that keeps the configuration that it has.</summary>
    public string? NextKubeletConfiguration { get; init; }

    /// <summary>The members that its components connect to; null for those that they have.</summary>
    public IReadOnlyList<string>? EtcdUrls { get; init; }

    /// <summary>The version of Kubernetes that a component gets for now; null for the cluster's.</summary>
    public Func<string, KubernetesVersion>? VersionOf { get; init; }

    public bool IsControlPlane => Components.Contains("kube-apiserver");

    /// <summary>A host that is set up, with another configuration or program.</summary>
    public static HostSpec Read(ClusterConfiguration cluster, Host host, string program) =>
        new(cluster, host, HostState.Read(host.Paths)) { Program = program };

    /// <param name="patches">Null for those that it has.</param>
    public HostSpec With(HostPatches? patches) => this with { Patches = patches ?? Patches };
}
