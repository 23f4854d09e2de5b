using Ballast.Admin.Hosts;
using Ballast.Admin.Tokens;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Admin.Certificates.Rotation;

/// <summary>
/// A restore takes the objects back, but not the hosts' CAs. Controllers mend the root CA's ConfigMaps and the token Secrets. This mends
/// what only a rotation writes.
/// </summary>
public static class RestoredTrust
{
    /// <summary>Safe to repeat, also on several control planes at once.</summary>
    /// <param name="kubeconfig">An administrator's.</param>
    public static async Task MendAsync(string kubeconfig, HostPaths host, ISteps steps, CancellationToken cancel)
    {
        if (!HostIdentity.IsControlPlane(host))
            return;
        using var api = ClientFactory.Create(kubeconfig, "ballast", retryFor: TimeSpan.FromSeconds(30));
        try
        {
            await ApiFailures.TranslateAsync(() => MendAsync(api, host, steps, cancel));
        }
        catch (ClusterException failed)
        {
            // The data is restored. A failure would have the operator restore it again, and lose what was written since.
            steps.Warn(
                $"hosts may be unable to join, because the CA in {ClusterInfo.Namespace}/{ClusterInfo.Name} was not checked: {failed.Message}"
            );
        }
    }

    /// <returns>Whether the published CA was outdated.</returns>
    internal static async Task<bool> MendAsync(ApiClient api, HostPaths host, ISteps steps, CancellationToken cancel)
    {
        var record = new RotationRecord(api);
        // Hosts would follow such a record, perhaps back to CAs that a later rotation has dropped.
        var isOrphaned = await record.FindAsync(cancel) is { } next && !new CaRotationKeys(host.CaRotation).Has(next);
        var trusted = await File.ReadAllTextAsync(host.Pki("ca.crt"), cancel);
        // CAs that a user has published beside the hosts' own stay.
        var isOutdated = await PublishedAuthority.ChangeAsync(
            api,
            published => isOrphaned || PublishedAuthority.Lacks(published, trusted) ? trusted : published,
            cancel
        );
        if (isOutdated)
        {
            await api.Resources<V1Secret>().DeleteIfExistsAsync("kube-system", UploadedCertificates.Certificates.Name, cancel);
            steps.Warn(
                "the data is older than the hosts' CAs, which stay. Token Secrets of a replaced key get new tokens, so copy those again"
            );
        }
        if (isOrphaned)
        {
            steps.Warn(
                "the data is from the middle of a rotation of the CAs, which cannot go on. Unless these hosts have finished it, they still accept the old CAs: ballast certs rotate-ca"
            );
            await record.EndAsync(cancel);
        }
        // That rotation's last stage only waits for a backup, which so has its record.
        var backups = new RotationRecord(api, RotationKind.Backups);
        if (
            await backups.FindIdAsync(cancel) is { } id
            && (await backups.ProgressAsync(id, cancel)).Current is null or RotationStage.DropOld
        )
            await backups.DeleteAsync(cancel);
        return isOutdated;
    }
}
