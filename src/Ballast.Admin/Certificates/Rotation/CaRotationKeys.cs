using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ballast.Admin.Hosts;
using Ballast.Admin.Pki;
using Ballast.ComponentBase.Linux;

namespace Ballast.Admin.Certificates.Rotation;

/// <summary>The new CAs and the new service-account key, with their private keys, in a directory that only its owner can access.</summary>
internal sealed class CaRotationKeys(string folder)
{
    private const string ServiceAccount = "sa";

    /// <summary>The private keys of these CAs and the token signing key: their transfer names and their paths.</summary>
    public IReadOnlyList<(string Key, string Path)> PrivateKeys(IEnumerable<string> authorities) =>
        [.. authorities.Append(ServiceAccount).Select(name => (HostCertificate.AuthorityName(name) + ".key", PathOf(name) + ".key"))];

    /// <summary>Generates the missing ones, modelled on those that a host currently uses.</summary>
    public void Generate(HostPaths host, IEnumerable<string> authorities, TimeProvider time)
    {
        foreach (var authority in authorities.Where(a => !File.Exists(PathOf(a) + ".crt")))
        {
            using var current = CertificateAuthority.Load(host.Pki(authority));
            Write(authority, ".crt", current.Successor(time, needsOwnName: !AllNameTheKeyOf(authority, host)));
        }
        if (!File.Exists(PathOf(ServiceAccount) + ".pub"))
            Write(ServiceAccount, ".pub", NewServiceAccountKey(File.ReadAllText(host.Pki("sa.pub"))));
    }

    /// <summary>The public parts, for other hosts.</summary>
    public NewAuthorities Announce(string id, IEnumerable<string> authorities) =>
        new(id, authorities.ToDictionary(a => a, a => Authority(a).CertificatePem), ServiceAccountKey.CertificatePem);

    /// <summary>Whether the keys of these CAs are present.</summary>
    public bool Has(NewAuthorities announced)
    {
        try
        {
            foreach (var (authority, certificate) in announced.Certificates)
            {
                if (Authority(authority).CertificatePem != certificate)
                    return false;
                CertificateAuthority.Load(PathOf(authority)).Dispose();
            }
            using var key = KeyAlgorithms.FromPem(ServiceAccountKey.KeyPem);
            return PublicPem(key) == announced.ServiceAccountKey;
        }
        catch (Exception missing) when (missing is PkiException or IOException or CryptographicException)
        {
            return false;
        }
    }

    /// <summary>Whether a host already trusts these CAs and no others.</summary>
    public bool AreInUse(HostPaths host) =>
        File.Exists(PathOf("ca") + ".crt")
        && PemText.Blocks(File.ReadAllText(host.Pki("ca.crt"))) is [var only]
        && only == Authority("ca").CertificatePem;

    /// <summary>Copies them from a host that already uses them, after its cluster was restored to an earlier snapshot.</summary>
    public void Adopt(HostPaths host, NewAuthorities announced)
    {
        if (
            !announced.Certificates.All(c =>
                File.Exists(host.Pki(c.Key) + ".key")
                && PemText.Blocks(File.ReadAllText(host.Pki(c.Key) + ".crt")) is [var own, ..]
                && own == c.Value
            )
        )
            return;
        foreach (var name in announced.Certificates.Keys.Append(ServiceAccount))
            AtomicFile.Write(PathOf(name) + ".key", File.ReadAllText(host.Pki(name) + ".key"), AtomicFile.Secret);
        Complete(announced);
    }

    /// <summary>Writes the public halves of what <see cref="PrivateKeys"/> names.</summary>
    public void Complete(NewAuthorities announced)
    {
        foreach (var (authority, certificate) in announced.Certificates)
            AtomicFile.Write(PathOf(authority) + ".crt", certificate, AtomicFile.Public);
        AtomicFile.Write(PathOf(ServiceAccount) + ".pub", announced.ServiceAccountKey, AtomicFile.Public);
    }

    /// <exception cref="PkiException">It is not here.</exception>
    public KeyPair Authority(string name) => KeyPairFiles.Read(PathOf(name));

    /// <summary>The public key stands in for a certificate.</summary>
    public KeyPair ServiceAccountKey =>
        new(File.ReadAllText(PathOf(ServiceAccount) + ".pub"), File.ReadAllText(PathOf(ServiceAccount) + ".key"));

    /// <summary>Reissues a certificate from another CA, with a new key.</summary>
    public KeyPair Reissue(string authority, X509Certificate2 current, TimeProvider time)
    {
        using var ca = CertificateAuthority.Load(PathOf(authority));
        return ca.Reissue(current, time);
    }

    public void Delete()
    {
        if (Directory.Exists(folder))
            Directory.Delete(folder, recursive: true);
    }

    private static bool AllNameTheKeyOf(string authority, HostPaths host) =>
        HostCertificate
            .All.Where(c => c.Authority == authority && c.IsOn(host))
            .All(c =>
            {
                using var parsed = c.Read(host) is { } pair ? HostCertificate.Parse(pair.CertificatePem, c.Name) : null;
                return parsed?.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().Any(e => e.KeyIdentifier is not null) ?? true;
            });

    private string PathOf(string name) => Path.Combine(folder, name);

    private void Write(string name, string ending, KeyPair pair)
    {
        // The second file marks the pair as complete.
        AtomicFile.Folder(folder);
        AtomicFile.Write(PathOf(name) + ".key", pair.KeyPem, AtomicFile.Secret);
        AtomicFile.Write(PathOf(name) + ending, pair.CertificatePem, AtomicFile.Public);
    }

    public static KeyPair NewServiceAccountKey(string oldPublicPem)
    {
        using var old = KeyAlgorithms.FromPem(PemText.Blocks(oldPublicPem)[0]);
        using var key = old is RSA ? KeyAlgorithm.Rsa2048.NewKey() : KeyAlgorithm.EcdsaP256.NewKey();
        return new(PublicPem(key), key.PrivateKeyPem());
    }

    public static string PublicPem(AsymmetricAlgorithm key) => key.ExportSubjectPublicKeyInfoPem() + "\n";
}
