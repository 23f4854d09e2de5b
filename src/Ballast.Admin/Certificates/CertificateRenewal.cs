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
/// <remarks>
/// The clock may be wrong, on all hosts at once. So a renewed certificate is valid from its predecessor's start, and an automatic renewal
/// never ends earlier than its predecessor: whatever the time really is, the new one is valid if the old one was.
/// </remarks>
/// <param name="authorities">Where the CAs' keys are.</param>
public sealed class CertificateRenewal(HostPaths paths, HostPaths authorities, TimeProvider time)
{
    /// <summary>Until every component uses the new one.</summary>
    public static TimeSpan UntilReloaded => Rotation.HostRotation.UntilReloaded;

    /// <summary>Null for a year.</summary>
    public TimeSpan? Lifetime { get; init; }

    /// <summary>The predecessors are about to be revoked, perhaps by their start. So the new ones must not inherit that.</summary>
    public bool StartsNow { get; init; }

    /// <summary>Renews those of <paramref name="wanted"/> that the host has and whose CA's key is here.</summary>
    /// <param name="wanted">In this order.</param>
    /// <param name="onlyDue">Only those that expire soon, are not valid yet, do not name the host, or are revoked.</param>
    /// <returns>Their names.</returns>
    /// <exception cref="ClusterException">Another command has locked the host's certificates.</exception>
    /// <exception cref="PkiException">A file is damaged, or a CA is not valid now.</exception>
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
            using var ca = CertificateAuthority.Load(authorities.Pki(certificate.Authority));
            var missing = ServedNames.MissingIn(certificate, paths);
            var revocations = RevocationsOf(certificate);
            // A node that was removed does not admit itself again.
            var isRevoked = certificate.Name != "kubelet.conf" && revocations.Covers(ClientCertificate.Of(current));
            if (onlyDue && !IsDue(current, ca) && missing.Count == 0 && !isRevoked)
                continue;
            if (time.GetUtcNow() < ca.NotBefore)
                throw new PkiException(
                    $"nothing is renewed, because this host's clock says {time.GetUtcNow():u}, and the CA is valid only from "
                        + $"{ca.NotBefore.ToUniversalTime():u}; check the clock, and if it is right, wait for that time"
                );
            string[] names = missing.Count > 0 && HostIdentity.Name(paths) is { } host ? [host, .. missing] : [.. missing];
            certificate.Replace(paths, ca.Reissue(current, time, names, [], ValidityAfter(current, revocations, onlyDue)), time);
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

    /// <summary>The servers log a file that they cannot read.</summary>
    private RevocationSet RevocationsOf(HostCertificate kind) => new RevocationFolder(paths.Pki(kind.Authority + ".crt"), _ => { }).Read();

    /// <summary>In the last third of its lifetime. Of one that was renewed, only the last year counts as that.</summary>
    private bool IsDue(X509Certificate2 certificate, CertificateAuthority ca)
    {
        DateTimeOffset from = certificate.NotBefore,
            until = certificate.NotAfter;
        var now = time.GetUtcNow();
        var year = TimeSpan.FromDays(CertificateAuthority.CertificateDays);
        if (now < from || now >= until)
            return true;
        // If it ends with its CA, so would the next one.
        return until < ca.NotAfter && until - now <= (until - from < year ? until - from : year) / 3;
    }

    private Validity ValidityAfter(X509Certificate2 predecessor, RevocationSet revocations, bool keepsEnd)
    {
        var (from, until) = Validity.From(time.GetUtcNow(), Lifetime);
        if (StartsNow)
            return new(from, until);
        // A revocation of a user's older certificates goes by their start, and must not reach the new one.
        var earliest = new[] { predecessor.NotBefore, revocations.ValidBeforeOf(ClientCertificate.Of(predecessor).User) }.Max();
        return new(earliest < from ? earliest : from, keepsEnd && predecessor.NotAfter > until ? predecessor.NotAfter : until);
    }
}
