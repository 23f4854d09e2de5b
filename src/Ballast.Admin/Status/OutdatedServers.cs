using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Client;
using Ballast.ComponentBase.Revocations;
using k8s.Models;

namespace Ballast.Admin.Status;

/// <summary>The hosts whose build is too old to refuse revoked certificates.</summary>
public static class OutdatedServers
{
    private static readonly Version FirstWithRevocations = new(0, 11, 0);

    /// <summary>Null if this static pod of Ballast's shows nothing wrong.</summary>
    public static Problem? Of(string host, V1Pod pod) =>
        pod.Spec.Containers[0].Image.StartsWith("ballast/", StringComparison.Ordinal)
        && BallastVersion.ReleaseOf(ManifestDifference.VersionOf(pod)) is { } release
        && release < FirstWithRevocations
            ? new(HealthChecks.Certificates, $"{host} runs Ballast {release}, which is too old to refuse revoked certificates: upgrade it")
            {
                IsCritical = true,
            }
            : null;

    /// <summary>None while nothing is revoked. The servers log a file that they cannot read.</summary>
    internal static async Task<IEnumerable<Problem>> FindAsync(ApiClient api, HostPaths paths, CancellationToken cancel) =>
        !new RevocationFolder(paths.Pki("ca.crt"), _ => { }).Read().Entries.IsEmpty
            ? (await api.Resources<V1Pod>().ListCachedAsync(MirrorPods.Scope, cancel))
                .Select(pod => Of(pod.Spec.NodeName, pod))
                .OfType<Problem>()
                .Distinct()
            : [];
}
