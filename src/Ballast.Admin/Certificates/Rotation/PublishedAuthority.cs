using Ballast.Admin.Pki;
using Ballast.Admin.Tokens;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Admin.Certificates.Rotation;

/// <summary>The CA published for joining hosts in the ConfigMap <c>kube-public/cluster-info</c>.</summary>
internal static class PublishedAuthority
{
    /// <summary>Updates the published CA, if there is one.</summary>
    public static Task FollowAsync(ApiClient api, NewAuthorities next, RotationStage stage, CancellationToken cancel) =>
        ChangeAsync(api, published => next.Bundle(published, stage, "ca"), cancel);

    public static bool Lacks(string published, string trusted) =>
        PemText.Blocks(trusted).Select(Unwrapped).Except(PemText.Blocks(published).Select(Unwrapped)).Any();

    /// <param name="change">Gets the published bundle, and returns the wanted one.</param>
    /// <returns>False if nothing has changed.</returns>
    public static async Task<bool> ChangeAsync(ApiClient api, Func<string, string> change, CancellationToken cancel)
    {
        var maps = api.Resources<V1ConfigMap>();
        if (
            await maps.FindAsync(ClusterInfo.Namespace, ClusterInfo.Name, cancel) is not { } map
            || map.Data?.TryGetValue(ClusterInfo.ContentKey, out var content) != true
        )
            return false;
        var info = ClusterInfo.Parse(content!);
        var wanted = info with { CaPem = change(info.CaPem) };
        // A patch of this key alone: the controller that signs it writes to the others.
        if (wanted != info)
            await Retry.IdempotentAsync(
                () =>
                    maps.MergePatchAsync(
                        ClusterInfo.Namespace,
                        ClusterInfo.Name,
                        new V1ConfigMap { Data = new Dictionary<string, string> { [ClusterInfo.ContentKey] = wanted.Render() } },
                        cancel
                    ),
                cancel
            );
        return wanted != info;
    }

    private static string Unwrapped(string block) => block.ReplaceLineEndings("");
}
