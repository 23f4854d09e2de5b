using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Setup.Rendering;
using Ballast.Admin.Status;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Admin.Upgrades;

/// <summary>
/// The hosts that cannot be reached from here. They keep their own executable paths; their versions and flags come from the API.
/// </summary>
/// <param name="api">Has administrator credentials.</param>
internal sealed class OtherHosts(ApiClient api, IReadOnlyList<V1Node> nodes)
{
    public async Task<IEnumerable<ComponentChange>> PlanAsync(ClusterConfiguration wanted, CancellationToken cancel)
    {
        var claimed = await api.Resources<V1Pod>().ListAsync(new ListScope("kube-system", LabelSelector: "tier=control-plane"), cancel);
        var pods = MirrorPods.Credible(claimed.Items, nodes).ToLookup(p => p.Spec.NodeName);
        return nodes
            .OrderByDescending(n => pods.Contains(n.Metadata.Name))
            .ThenBy(n => n.Metadata.Name, StringComparer.Ordinal)
            .SelectMany(node =>
                pods[node.Metadata.Name]
                    .OrderBy(p => HostRenderer.Components.ToList().IndexOf(p.Metadata.Labels["component"]))
                    .Select(pod => PodChange(node.Metadata.Name, pod, wanted))
                    .Append(KubeletChange(node, wanted))
            );
    }

    private static ComponentChange KubeletChange(V1Node node, ClusterConfiguration wanted) =>
        new(node.Metadata.Name, "kubelet", node.Status?.NodeInfo?.KubeletVersion ?? "", wanted.ServedVersion.GitVersion, []);

    private static ComponentChange PodChange(string node, V1Pod pod, ClusterConfiguration wanted)
    {
        var component = pod.Metadata.Labels["component"];
        var version = component == "etcd" ? "" : ManifestDifference.VersionOf(pod);
        var missing = ClusterConfiguration.Components.Contains(component)
            ? wanted
                .ArgumentsOf(component)
                .Select(a => $"--{a.Key}={a.Value}")
                .Where(flag => !ManifestDifference.CommandOf(pod).Contains(flag))
            : [];
        if (
            ManifestVersion.Components.Contains(component)
            && ManifestVersion.MinorOf(pod) is { } minor
            && minor != wanted.ServedVersion.Minor
        )
            missing = missing.Append($"Kubernetes 1.{minor} → {wanted.ServedVersion}");
        return new(
            node,
            component,
            version,
            component == "etcd" ? "" : BallastVersion.Text,
            [.. missing.Select(text => new HostChange(ChangeKind.Setting, text))]
        );
    }
}
