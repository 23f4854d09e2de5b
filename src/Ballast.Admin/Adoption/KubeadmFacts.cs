using System.Globalization;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Setup;
using Ballast.Admin.Status;
using Ballast.Admin.Upgrades;
using Ballast.Client;
using Ballast.ComponentBase;
using Ballast.ComponentBase.Processes;
using k8s.Models;

namespace Ballast.Admin.Adoption;

/// <summary>What a plan needs to know of a host of kubeadm, and its files do not say.</summary>
/// <param name="Configuration">The ConfigMap <c>kubeadm-config</c>.</param>
/// <param name="SharedKubelet">The KubeletConfiguration that all nodes share.</param>
/// <param name="Versions">Of the control plane's components, as far as this host may see them.</param>
/// <param name="Kubelet">The command of upstream's kubelet.</param>
internal sealed record KubeadmFacts(
    V1Node Node,
    V1ConfigMap Configuration,
    string SharedKubelet,
    IReadOnlyList<ComponentVersion> Versions,
    IReadOnlyList<string> Kubelet
)
{
    private const string NodeUser = "system:node:";

    /// <summary>The proxy of upstream's kubelet.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; init; } = new Dictionary<string, string>();

    /// <exception cref="ClusterException">It is no working node of kubeadm.</exception>
    public static async Task<KubeadmFacts> ReadAsync(HostPaths paths, CancellationToken cancel)
    {
        var kubelet = await KubeletAsync(cancel);
        using var api = ClientFactory.Create(paths.Kubeconfig("kubelet.conf"), "ballast");
        var user = (await api.Resources<V1SelfSubjectReview>().CreateAsync(new() { Metadata = new() }, cancel)).Status.UserInfo.Username;
        if (!user.StartsWith(NodeUser, StringComparison.Ordinal))
            throw new ClusterException($"{paths.Kubeconfig("kubelet.conf")} is for {user}, which is not a node");
        return new(
            await api.Resources<V1Node>().GetAsync(null, user[NodeUser.Length..], cancel),
            await api.Resources<V1ConfigMap>().GetAsync("kube-system", ClusterObjects.ConfigurationName, cancel),
            await SharedKubeletConfiguration.FindAsync(api, cancel)
                ?? throw new ClusterException($"the ConfigMap kube-system/{SharedKubeletConfiguration.MapName} is missing")
                {
                    Hint = "on a control plane: kubeadm init phase upload-config kubelet",
                },
            HostIdentity.IsControlPlane(paths) ? await VersionsAsync(paths, cancel) : [],
            kubelet.Command()
        )
        {
            Variables = DaemonEnvironment
                .Proxies.Where(name => kubelet.Variable(name) is not null)
                .ToDictionary(name => name, name => kubelet.Variable(name)!),
        };
    }

    private static async Task<HostProcess> KubeletAsync(CancellationToken cancel)
    {
        var shown = await new ProcessSpec("systemctl", "show", "--property=MainPID", "--value", KubeletUnit.Name).RunAsync(cancel);
        return int.TryParse(shown.Output, CultureInfo.InvariantCulture, out var id) && id > 0
            ? new(id, "kubelet", StartTicks: 0, Paused: false)
            : throw new ClusterException("upstream's kubelet does not run, and its flags are taken from its process")
            {
                Hint = "systemctl start kubelet",
            };
    }

    /// <summary>An image may be named by its digest, and then the endpoint is asked.</summary>
    private static async Task<IReadOnlyList<ComponentVersion>> VersionsAsync(HostPaths paths, CancellationToken cancel)
    {
        using var api = ClientFactory.Create(paths.Kubeconfig("admin.conf"), "ballast");
        var nodes = (await api.Resources<V1Node>().ListAsync(ListScope.All, cancel)).Items;
        var pods = MirrorPods.Credible((await api.Resources<V1Pod>().ListAsync(MirrorPods.Scope, cancel)).Items, nodes);
        List<ComponentVersion> versions =
        [
            .. from pod in pods
            let component = pod.Spec.Containers[0].Name
            where ManifestVersion.Components.Contains(component) && pod.Spec.Containers[0].Command is [_, ..]
            let minor = ManifestVersion.MinorOf(pod)
            where minor is not null
            select new ComponentVersion(pod.Spec.NodeName, component, minor.Value),
        ];
        if (
            versions.TrueForAll(version => version.Component != ManifestVersion.ApiServer)
            && KubernetesVersion.MinorOf((await api.GetAsync<VersionInfo>("version", cancel)).GitVersion) is { } served
        )
            versions.Add(new("the endpoint", ManifestVersion.ApiServer, served));
        return versions;
    }
}
