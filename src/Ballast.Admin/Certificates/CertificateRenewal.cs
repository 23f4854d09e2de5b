using System.Security.Cryptography.X509Certificates;
using Ballast.Admin.Hosts;
using Ballast.Admin.Pki;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Revocations;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Admin.Certificates;

/// <summary>
/// Renews the certificates of a host with the keys of the CAs: a new key of the same kind, the same subject, names and usages. Components
/// reload them without a restart. It needs neither the API nor etcd, so it also helps a cluster whose certificates have all expired.
/// A server's certificate that does not name its host gets those names too. It loses none: any of them may be the endpoint's.
/// </summary>
/// <param name="authorities">Where the CAs' keys are.</param>
public sealed class CertificateRenewal(HostPaths paths, HostPaths authorities, TimeProvider time)
{
    /// <summary>Until every component uses the new one.</summary>
    public static TimeSpan UntilReloaded => Rotation.HostRotation.UntilReloaded;

    /// <summary>Renews those of <paramref name="wanted"/> that the host has and whose CA's key is here.</summary>
    /// <param name="wanted">In this order.</param>
    /// <param name="onlyDue">Only those that are past two thirds of their lifetime, do not name the host, or are revoked.</param>
    /// <returns>Their names.</returns>
    /// <exception cref="ClusterException">Another command has locked the host's certificates.</exception>
    /// <exception cref="PkiException">A file is damaged, or a CA has expired.</exception>
    public async Task<IReadOnlyList<string>> RenewAsync(IEnumerable<HostCertificate> wanted, bool onlyDue, CancellationToken cancel)
    {
        using var held = await LockAsync(paths, time, cancel);
        return RenewWhileLocked(wanted, onlyDue);
    }

    /// <summary>Like <see cref="RenewAsync"/>, for a caller that holds the lock.</summary>
    public IReadOnlyList<string> RenewWhileLocked(IEnumerable<HostCertificate> wanted, bool onlyDue)
    {
        var renewed = new List<string>();
        foreach (var certificate in wanted.Where(c => c.IsOn(paths) && File.Exists(authorities.Pki(c.Authority + ".key"))))
        {
            if (certificate.Read(paths) is not { } pair)
                continue;
            using var current = HostCertificate.Parse(pair.CertificatePem, certificate.Name);
            var missing = ServedNames.MissingIn(certificate, paths);
            if (onlyDue && !IsDue(current) && missing.Count == 0 && !IsRevoked(certificate, current))
                continue;
            using var ca = CertificateAuthority.Load(authorities.Pki(certificate.Authority));
            string[] names = missing.Count > 0 && HostIdentity.Name(paths) is { } host ? [host, .. missing] : [.. missing];
            certificate.Replace(paths, ca.Reissue(current, time, names), time);
            renewed.Add(certificate.Name);
        }
        return renewed;
    }

    /// <summary>The names of those that the host has, but that only an external CA can renew.</summary>
    public IReadOnlyList<string> External(IEnumerable<HostCertificate> wanted) =>
        [.. wanted.Where(c => c.IsOn(paths) && !File.Exists(authorities.Pki(c.Authority + ".key"))).Select(c => c.Name)];

    /// <summary>Locks a host's certificates against other commands until disposed.</summary>
    /// <exception cref="ClusterException">The host is not ours, or another command keeps the lock.</exception>
    public static async Task<IDisposable> LockAsync(HostPaths paths, TimeProvider time, CancellationToken cancel)
    {
        HostOwnership.RefuseForeign(paths);
        AtomicFile.Folder(paths.Kubernetes);
        // The host's automatic renewal holds it briefly, at a time that no operator knows.
        var poll = new Poll(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(15), time);
        do
        {
            if (HostLock.TryTake(paths, ".certificates.lock") is { } held)
                return held;
        } while (await poll.NextAsync(cancel));
        throw ClusterException.Locked($"the certificates in {paths.Kubernetes}");
    }

    /// <summary>A node that was removed does not admit itself again. The servers log a file that they cannot read.</summary>
    private bool IsRevoked(HostCertificate kind, X509Certificate2 certificate) =>
        kind.Name != "kubelet.conf"
        && new RevocationFolder(paths.Pki(kind.Authority + ".crt"), _ => { }).Read().Covers(ClientCertificate.Of(certificate));

    private bool IsDue(X509Certificate2 certificate)
    {
        DateTimeOffset from = certificate.NotBefore,
            until = certificate.NotAfter;
        return time.GetUtcNow() >= from + (until - from) * 2 / 3;
    }
}
