using Ballast.Admin.Hosts;
using Ballast.Admin.Pki;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Admin.Certificates.Rotation;

/// <summary>Has the new CA sign the certificate of <c>serverTLSBootstrap</c>, before the API servers stop trusting the old one.</summary>
internal sealed class KubeletServingRotation(HostPaths paths, NewAuthorities next, CaRotationKeys keys, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private readonly string _file = FileOn(paths);

    public static string FileOn(HostPaths paths) => Path.Combine(paths.KubeletCertificates, "kubelet-server-current.pem");

    /// <returns>False if its kubelet still waits for one.</returns>
    public async Task<bool> RunAsync(CancellationToken cancel)
    {
        if (!File.Exists(_file))
            return true;
        using var current = HostCertificate.Parse(await File.ReadAllTextAsync(_file, cancel), _file);
        var old = PemText.Blocks(await File.ReadAllTextAsync(paths.Pki("ca.crt"), cancel)).Except([next.Certificates["ca"]]);
        if (!old.Any(authority => CertificateAuthority.HasSigned(authority, current)))
            return true;
        // The leader of the controller managers may still sign with the old CA, until all control planes are through this stage.
        if (keys.Has(next))
        {
            var pair = keys.Reissue("ca", current, time);
            AtomicFile.Write(_file, pair.CertificatePem + pair.KeyPem, AtomicFile.Secret);
            return true;
        }
        // The kubelet goes on serving the old one while it asks for the next.
        AtomicFile.Delete(_file);
        return await new Poll(TimeSpan.FromSeconds(1), Timeout, time).UntilAsync(() => File.Exists(_file), cancel);
    }
}
