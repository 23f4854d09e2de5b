using System.Net;
using Ballast.Admin.HostSets;
using Ballast.Admin.Manifests;
using Ballast.Admin.Status;
using Ballast.Client;
using Ballast.ComponentBase;
using k8s.Models;

namespace Ballast.Admin.Upgrades;

/// <summary>A component, and the minor version of Kubernetes that it is now.</summary>
/// <param name="Endpoint">Where an API server listens; null for other components.</param>
internal sealed record ComponentVersion(string Host, string Component, int Minor, IPEndPoint? Endpoint = null)
{
    public override string ToString() => $"{Component}@{Host} is 1.{Minor}";
}

/// <summary>
/// Upstream's rules for version skew, over what a cluster runs now:
/// <code>
/// API servers                     at most one minor version apart
/// controller managers, schedulers not newer than any API server, at most one older
/// kubelets, kube-proxies          not newer than any API server, at most three older
/// </code>
/// So API servers go forward first, and back last. Ballast's kubelet takes its version from the API server.
/// </summary>
/// <param name="controlPlane">The API servers, controller managers and schedulers.</param>
/// <param name="onNodes">The kubelets and kube-proxies that do not follow the API server.</param>
internal sealed class VersionSkew(IReadOnlyList<ComponentVersion> controlPlane, IReadOnlyList<ComponentVersion> onNodes)
{
    private const string EndpointAnnotation = "kubeadm.kubernetes.io/kube-apiserver.advertise-address.endpoint";

    public IEnumerable<ComponentVersion> Servers => controlPlane.Where(c => c.Component == ManifestVersion.ApiServer);

    private IEnumerable<ComponentVersion> Controllers => controlPlane.Except(Servers);

    /// <summary>From the manifests of the hosts that can be reached, and the mirror pods of the others.</summary>
    public static async Task<VersionSkew> ReadAsync(ApiClient api, IHostSet hostSet, CancellationToken cancel)
    {
        // A worker has no such component, and its kubelet may not list the cluster's.
        if (!hostSet.Hosts.Any(h => h.IsControlPlane))
            return new([], []);
        var nodes = (await api.Resources<V1Node>().ListAsync(ListScope.All, cancel)).Items;
        var mirrors = MirrorPods.Credible((await api.Resources<V1Pod>().ListAsync(MirrorPods.Scope, cancel)).Items, nodes);
        var proxies = (await api.Resources<V1Pod>().ListAsync(new("kube-system", "k8s-app=kube-proxy"), cancel)).Items;
        var manifests =
            from managed in hostSet.Hosts
            from component in ManifestVersion.Components
            where File.Exists(managed.Host.Paths.Manifest(component))
            select (Host: managed.Host.Name, Pod: ManifestDifference.Read(managed.Host.Paths.Manifest(component)));
        var others = mirrors
            .Where(pod => pod.Spec.Containers[0].Command is [_, ..] && hostSet.Hosts.All(h => h.Host.Name != pod.Spec.NodeName))
            .Select(pod => (Host: pod.Spec.NodeName, Pod: pod));
        return new(
            [
                .. from found in manifests.Concat(others)
                let component = found.Pod.Spec.Containers[0].Name
                where ManifestVersion.Components.Contains(component)
                let minor = ManifestVersion.MinorOf(found.Pod)
                where minor is not null
                select new ComponentVersion(found.Host, component, minor.Value, EndpointOf(found.Pod)),
            ],
            ForeignOf(nodes, proxies)
        );
    }

    /// <summary>Upstream's kubelets, and the pods of kubeadm's DaemonSet <c>kube-proxy</c>.</summary>
    public static IReadOnlyList<ComponentVersion> ForeignOf(IEnumerable<V1Node> nodes, IEnumerable<V1Pod> proxies) =>
        [
            .. from node in nodes
            let version = node.Status?.NodeInfo?.KubeletVersion
            where KubernetesVersion.All.All(own => own.GitVersion != version)
            let minor = KubernetesVersion.MinorOf(version)
            where minor is not null
            select new ComponentVersion(node.Name(), "kubelet", minor.Value),
            .. from proxy in proxies
            where !proxy.Spec.Containers[0].Image.StartsWith("ballast/", StringComparison.Ordinal)
            let minor = KubernetesVersion.MinorOf(ManifestDifference.VersionOf(proxy))
            where minor is not null
            select new ComponentVersion(proxy.Spec.NodeName, "kube-proxy", minor.Value),
        ];

    /// <exception cref="ClusterException">No order of steps could keep the rules.</exception>
    public void Check(KubernetesVersion wanted)
    {
        var broken = controlPlane
            .Where(c => Math.Abs(c.Minor - wanted.Minor) > 1)
            .Concat(onNodes.Where(k => k.Minor > wanted.Minor || k.Minor < wanted.Minor - 3))
            .ToList();
        if (broken.Count > 0)
            throw new ClusterException($"Kubernetes {wanted} would break the rules for version skew: {string.Join(", ", broken)}", 2)
            {
                Hint =
                    $"bring the control plane within one minor version of {wanted}, "
                    + $"and kubelets and kube-proxies to between 1.{wanted.Minor - 3} and {wanted}",
            };
    }

    /// <summary>How far a component can go towards <paramref name="wanted"/> now.</summary>
    public KubernetesVersion Allowed(string host, string component, KubernetesVersion wanted)
    {
        var now = controlPlane.FirstOrDefault(c => c.Host == host && c.Component == component);
        return now is not null && WaitsFor(now, wanted).Any() ? KubernetesVersion.Nearest(now.Minor) : wanted;
    }

    /// <summary>The components that have to reach <paramref name="wanted"/> before this one.</summary>
    public IEnumerable<ComponentVersion> WaitsFor(ComponentVersion component, KubernetesVersion wanted) =>
        (component.Component == ManifestVersion.ApiServer, component.Minor - wanted.Minor) switch
        {
            (true, > 0) => Controllers.Where(c => c.Minor > wanted.Minor),
            (false, < 0) => Servers.Where(s => s.Minor < wanted.Minor),
            _ => [],
        };

    /// <summary>The components that are at another version.</summary>
    public IEnumerable<ComponentVersion> NotAt(KubernetesVersion wanted) => controlPlane.Where(c => c.Minor != wanted.Minor);

    private static IPEndPoint? EndpointOf(V1Pod pod) =>
        IPEndPoint.TryParse(pod.GetAnnotation(EndpointAnnotation) ?? "", out var endpoint) ? endpoint : null;
}
