using Ballast.Client;
using k8s.Models;

namespace Ballast.Admin.Setup;

/// <summary>The ClusterConfiguration as kubeadm had it. An adopted cluster keeps it in <c>kubeadm-config</c>, beside Ballast's.</summary>
internal static class KubeadmOriginal
{
    private const string Key = "ClusterConfiguration.kubeadm";

    public static bool IsIn(V1ConfigMap map) => map.Data?.ContainsKey(Key) == true;

    public static async Task<bool> ExistsAsync(ApiClient api, CancellationToken cancel) => IsIn(await MapAsync(api, cancel));

    /// <summary>Does nothing if it has been replaced.</summary>
    public static async Task ReplaceAsync(ApiClient api, string configuration, CancellationToken cancel)
    {
        var map = await MapAsync(api, cancel);
        if (IsIn(map))
            return;
        (map.Data[Key], map.Data[ClusterObjects.ConfigurationKey]) = (map.Data[ClusterObjects.ConfigurationKey], configuration);
        await api.Resources<V1ConfigMap>().UpdateAsync(map, cancel);
    }

    /// <summary>Does nothing if it is in its place.</summary>
    public static async Task RestoreAsync(ApiClient api, CancellationToken cancel)
    {
        var map = await MapAsync(api, cancel);
        if (!map.Data.Remove(Key, out var original))
            return;
        map.Data[ClusterObjects.ConfigurationKey] = original;
        await api.Resources<V1ConfigMap>().UpdateAsync(map, cancel);
    }

    private static Task<V1ConfigMap> MapAsync(ApiClient api, CancellationToken cancel) =>
        api.Resources<V1ConfigMap>().GetAsync("kube-system", ClusterObjects.ConfigurationName, cancel);
}
