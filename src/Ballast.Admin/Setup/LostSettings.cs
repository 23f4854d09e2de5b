using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Client;
using Ballast.ComponentBase.PodEncryption;
using k8s.Models;

namespace Ballast.Admin.Setup;

/// <summary>
/// The protections that hosts have although <c>kubeadm-config</c> does not name them, as after it was made anew, or restored from an old
/// snapshot. To turn one off, the ConfigMap says so. A key that is merely missing turns nothing off.
/// </summary>
public static class LostSettings
{
    /// <returns>The furthest stage at which a node encrypts; null if the ConfigMap has the key, or none does.</returns>
    public static async Task<WireGuardStage?> WireGuardAsync(ApiClient api, V1ConfigMap? map, CancellationToken cancel) =>
        WireGuardApi.HasKey(map?.Data) ? null : WireGuard(map, await api.Resources<V1Node>().ListCachedAsync(ListScope.All, cancel));

    /// <inheritdoc cref="WireGuardAsync"/>
    public static WireGuardStage? WireGuard(V1ConfigMap? map, IEnumerable<V1Node> nodes)
    {
        // A node that is away may have missed that it was turned off.
        var stages = nodes
            .Where(node => node.IsReady)
            .Select(node => WireGuardStatus.Parse(node.GetAnnotation(WireGuardApi.StatusAnnotation)).Stage);
        var furthest = stages.DefaultIfEmpty(WireGuardStage.Off).Max();
        return !WireGuardApi.HasKey(map?.Data) && furthest >= WireGuardStage.Send ? furthest : null;
    }

    /// <summary>Whether this host's API server has the flags of <c>profile: cis</c>, and the ConfigMap names no profile.</summary>
    private static bool HasCisProfile(V1ConfigMap map, HostPaths paths)
    {
        if (map.Data.TryGetValue(CisProfile.Key, out var text) && text.Trim() is CisProfile.Name or CisProfile.None)
            return false;
        if (HostManifests.Find(paths, ManifestVersion.ApiServer) is not { } server)
            return false;
        var cluster = ClusterObjects.ConfigurationIn(map) with { HasCisProfile = true };
        var flags = CisProfile
            .FlagsOf(ManifestVersion.ApiServer, cluster, paths)
            .ExceptBy(cluster.ApiServerArguments.Select(own => own.Key), flag => flag.Key)
            .ToList();
        return flags is not [] && flags.TrueForAll(flag => ManifestDifference.FlagOf(server, flag.Key) == flag.Value);
    }

    /// <exception cref="ClusterException">An upgrade to the stored configuration would take the profile from this host unasked.</exception>
    internal static void RefuseToLoseProfile(V1ConfigMap map, HostPaths paths)
    {
        if (!HasCisProfile(map, paths))
            return;
        const string Patch = $$"""{"data": {"{{CisProfile.Key}}": "{{CisProfile.Name}}"} }""";
        throw new ClusterException(
            $"the control plane runs with profile: cis, which the ConfigMap {ClusterObjects.ConfigurationName} does not say: nothing was changed"
        )
        {
            Hint =
                $"kubectl patch configmap {ClusterObjects.ConfigurationName} -n kube-system -p '{Patch}'; or with {CisProfile.None}, to end it",
        };
    }
}
