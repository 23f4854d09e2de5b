using Ballast.Admin.Certificates.Rotation;
using Ballast.Admin.Hosts;
using Ballast.Admin.Tokens;
using Ballast.Client;

namespace Ballast.Admin.Rotations;

/// <summary>
/// How the keys of the new CAs get from the control plane that made them to those that it cannot reach: encrypted, through the cluster.
/// </summary>
/// <param name="host">This control plane's files.</param>
/// <param name="keys">The keys that it has.</param>
/// <param name="key">The encryption key that the operator passes between hosts; null for none.</param>
internal sealed class RotationKeyExchange(HostPaths host, CaRotationKeys keys, CertificateKey? key, ISteps steps, TimeProvider time)
{
    /// <summary>Gets the keys, unless they are here.</summary>
    /// <exception cref="ClusterException">The keys are unavailable.</exception>
    public async Task HaveKeysAsync(ApiClient api, NewAuthorities next, CancellationToken cancel)
    {
        if (!keys.Has(next))
            keys.Adopt(host, next);
        if (keys.Has(next))
            return;
        if (key is null)
        {
            throw new ClusterException("the keys of the new CAs are not here, and getting them needs --certificate-key", 2)
            {
                Hint =
                    "run the command that the first control plane printed; if its key is lost, "
                    + $"{UploadedCertificates.NewAuthorities.UploadHint}",
            };
        }
        await steps.RunAsync(
            "Get the keys of the new CAs",
            async token =>
            {
                keys.Delete();
                await new UploadedCertificates(UploadedCertificates.NewAuthorities, api, time).DownloadAsync(
                    keys.PrivateKeys(next.Certificates.Keys),
                    [],
                    key,
                    token
                );
                keys.Complete(next);
                if (keys.Has(next))
                    return "";
                keys.Delete();
                throw new ClusterException($"the secret {UploadedCertificates.NewAuthorities.Name} does not hold the keys of the new CAs")
                {
                    Hint = UploadedCertificates.NewAuthorities.UploadHint,
                };
            },
            cancel
        );
    }

    /// <summary>Uploads the keys for control planes that lack them, if they are not uploaded yet or the decryption key was lost.</summary>
    /// <param name="api">An admin client.</param>
    /// <param name="next">The new CAs.</param>
    /// <param name="others">The hosts that cannot be reached from here.</param>
    /// <param name="anew">Upload even if they were uploaded before.</param>
    /// <returns>The decryption key; null if nothing was uploaded.</returns>
    public async Task<CertificateKey?> UploadAsync(
        ApiClient api,
        NewAuthorities next,
        IReadOnlyList<RotationHost> others,
        bool anew,
        CancellationToken cancel
    )
    {
        if (!anew && (!keys.Has(next) || !others.Any(h => h is { IsControlPlane: true, Done: null })))
            return null;
        var uploaded = new UploadedCertificates(UploadedCertificates.NewAuthorities, api, time);
        if (!anew && await uploaded.ExistAsync(cancel))
            return null;
        if (!keys.Has(next))
            throw new ClusterException(
                $"the keys of the new CAs are not on {HostIdentity.NodeName(host)}: only a control plane that has them can upload them",
                2
            );
        var encrypting = key ?? CertificateKey.Generate();
        await steps.RunAsync(
            "Store the keys of the new CAs, encrypted",
            async token =>
            {
                await uploaded.UploadAsync(keys.PrivateKeys(next.Certificates.Keys), encrypting, token);
                return "they are kept for two hours";
            },
            cancel
        );
        return encrypting;
    }
}
