using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Serving;

namespace Ballast.Admin.Pki;

/// <summary>A certificate and its key, as PEM.</summary>
public sealed record KeyPair(string CertificatePem, string KeyPem);

/// <summary>One of the cluster's CAs: a root or intermediate certificate and its key, in <c>NAME.crt</c> and <c>NAME.key</c>.</summary>
public sealed class CertificateAuthority : IDisposable
{
    /// <summary>How long a CA is valid, counted in days.</summary>
    public const int CaDays = 3650;

    /// <summary>How long a certificate is valid, counted in days.</summary>
    public const int CertificateDays = 365;

    private static readonly Oid ServerAuthentication = new("1.3.6.1.5.5.7.3.1");
    private static readonly Oid ClientAuthentication = new("1.3.6.1.5.5.7.3.2");

    private readonly X509Certificate2 _certificate;

    private CertificateAuthority(X509Certificate2 certificate) => _certificate = certificate;

    public string CertificatePem => _certificate.ExportCertificatePem() + "\n";

    public DateTimeOffset NotBefore => _certificate.NotBefore;

    public DateTimeOffset NotAfter => _certificate.NotAfter;

    /// <summary>Another CA has signed it.</summary>
    public bool IsIntermediate => !_certificate.IssuerName.RawData.SequenceEqual(_certificate.SubjectName.RawData);

    private bool HasKeyIdentifier => _certificate.Extensions.OfType<X509SubjectKeyIdentifierExtension>().Any();

    /// <summary>Reads the CA, or creates it if neither of its files exists.</summary>
    /// <param name="path">Without an extension.</param>
    /// <param name="commonName">Used when creating a CA.</param>
    /// <param name="algorithm">Used when creating a CA.</param>
    /// <exception cref="PkiException">One of the two files is missing, or they cannot be read.</exception>
    public static CertificateAuthority LoadOrCreate(string path, string commonName, KeyAlgorithm algorithm, TimeProvider time)
    {
        var certificate = File.Exists(path + ".crt");
        var key = File.Exists(path + ".key");
        if (certificate && key)
            return Load(path);
        if (certificate != key)
            throw new PkiException(
                certificate
                    ? $"{path}.key is not here, so this host cannot sign: put it back, or have the external CA {path}.crt sign"
                    : $"{path}.crt is missing, but {path}.key exists: put it back, or remove the key to start with a new CA"
            );
        return Create(path, commonName, algorithm, time);
    }

    /// <summary>Reads the CA. If its certificate's file is a bundle, the first one is the CA's own.</summary>
    /// <exception cref="PkiException">A file cannot be read.</exception>
    public static CertificateAuthority Load(string path)
    {
        try
        {
            return new(X509Certificate2.CreateFromPemFile(path + ".crt", path + ".key"));
        }
        catch (Exception failure)
            when (failure is CryptographicException or ArgumentException or FileNotFoundException or DirectoryNotFoundException)
        {
            throw new PkiException($"the CA in {path}.crt and {path}.key cannot be read: {failure.Message}");
        }
    }

    /// <summary>Creates this CA's successor, a root with a new key of the same type.</summary>
    /// <param name="needsOwnName">
    /// Some of this CA's certificates name their issuer but not its key. While both CAs are trusted, only a name can tell them apart.
    /// </param>
    public KeyPair Successor(TimeProvider time, bool needsOwnName = false)
    {
        using var key = NewKeyLike(_certificate);
        var now = time.GetUtcNow();
        var request =
            needsOwnName || IsIntermediate || !HasKeyIdentifier
                ? AuthorityRequest($"kubernetes-ca-{now:yyyyMMdd}-{RandomNumberGenerator.GetHexString(6, lowercase: true)}", key)
                : RequestLike(_certificate, key);
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        using var made = request.CreateSelfSigned(now.AddMinutes(-5), now.AddDays(CaDays));
        return new(made.ExportCertificatePem() + "\n", key.PrivateKeyPem());
    }

    private static CertificateRequest AuthorityRequest(string commonName, AsymmetricAlgorithm key)
    {
        var request = Request(commonName, [], key);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: true, false, 0, critical: true));
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(
                X509KeyUsageFlags.DigitalSignature | X509KeyUsageFlags.KeyEncipherment | X509KeyUsageFlags.KeyCertSign,
                critical: true
            )
        );
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(commonName);
        request.CertificateExtensions.Add(names.Build());
        return request;
    }

    private static CertificateAuthority Create(string path, string commonName, KeyAlgorithm algorithm, TimeProvider time)
    {
        using var key = algorithm.NewKey();
        var request = AuthorityRequest(commonName, key);
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        var now = time.GetUtcNow();
        var made = new CertificateAuthority(request.CreateSelfSigned(now.AddMinutes(-5), now.AddDays(CaDays)));
        // The key first: a certificate without its key would look like a damaged CA after a crash between the two.
        AtomicFile.Write(path + ".key", key.PrivateKeyPem(), AtomicFile.Secret);
        AtomicFile.Write(path + ".crt", made.CertificatePem, AtomicFile.Public);
        return made;
    }

    /// <summary>Creates a key and a certificate for it, signed by this CA.</summary>
    public KeyPair Issue(CertificateSpec spec, KeyAlgorithm algorithm, TimeProvider time)
    {
        using var key = algorithm.NewKey();
        var request = Request(spec.CommonName, spec.Organizations, key);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, critical: true));
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature | X509KeyUsageFlags.KeyEncipherment, critical: true)
        );
        var usages = new OidCollection();
        if (spec.Server)
            usages.Add(ServerAuthentication);
        if (spec.Client)
            usages.Add(ClientAuthentication);
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(usages, critical: false));
        if (spec.DnsNames.Count + spec.Addresses.Count > 0)
            request.CertificateExtensions.Add(AlternativeNames(spec.DnsNames, spec.Addresses));
        return Sign(request, key, time, Validity.From(time.GetUtcNow(), spec.Lifetime));
    }

    /// <summary>
    /// A certificate like <paramref name="current"/>, for a new key of the same kind: subject, names and usages are kept.
    /// </summary>
    /// <param name="more">Further DNS names and addresses.</param>
    public KeyPair Reissue(X509Certificate2 current, TimeProvider time, params string[] more) => Reissue(current, time, more, []);

    /// <summary>As above, and without some of the names that it had.</summary>
    /// <param name="validity">Null for a year from now.</param>
    public KeyPair Reissue(
        X509Certificate2 current,
        TimeProvider time,
        IReadOnlyList<string> more,
        IReadOnlyList<string> without,
        Validity? validity = null
    )
    {
        using var key = NewKeyLike(current);
        var request = RequestLike(current, key);
        if (more.Count + without.Count > 0)
        {
            var had = request.CertificateExtensions.OfType<X509SubjectAlternativeNameExtension>().ToList();
            had.ForEach(names => request.CertificateExtensions.Remove(names));
            var isAddress = more.ToLookup(name => IPAddress.TryParse(name, out _));
            request.CertificateExtensions.Add(
                AlternativeNames(
                    had.SelectMany(names => names.EnumerateDnsNames())
                        .Except(without, StringComparer.OrdinalIgnoreCase)
                        .Concat(isAddress[false]),
                    had.SelectMany(names => names.EnumerateIPAddresses())
                        .Where(address => !without.Contains($"{address}"))
                        .Concat(isAddress[true].Select(IPAddress.Parse))
                )
            );
        }
        return Sign(request, key, time, validity ?? Validity.From(time.GetUtcNow()));
    }

    private static X509Extension AlternativeNames(IEnumerable<string> dnsNames, IEnumerable<IPAddress> addresses)
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (var name in dnsNames.Distinct())
            names.AddDnsName(name);
        foreach (var address in addresses.Distinct())
            names.AddIpAddress(address);
        return names.Build();
    }

    /// <summary>Whether the CA signed the certificate. Checked by key, because successive CAs share a name.</summary>
    /// <param name="caPem">The CA's own certificate, or a bundle with it.</param>
    /// <param name="certificate">The certificate to check.</param>
    public static bool HasSigned(string caPem, X509Certificate2 certificate)
    {
        X509Certificate2Collection authorities = [];
        authorities.ImportFromPem(caPem);
        using var chain = new X509Chain { ChainPolicy = OfflineTrust.Policy(authorities) };
        return (chain.FlawsOf(certificate) & ~X509ChainStatusFlags.NotTimeValid) == X509ChainStatusFlags.NoError;
    }

    private static CertificateRequest RequestLike(X509Certificate2 current, AsymmetricAlgorithm key)
    {
        var request = key is RSA rsa
            ? new CertificateRequest(current.SubjectName, rsa, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            : new CertificateRequest(current.SubjectName, (ECDsa)key, HashAlgorithmName.SHA256);
        foreach (var extension in current.Extensions)
        {
            // These two identify the keys, which have changed.
            if (extension is not (X509AuthorityKeyIdentifierExtension or X509SubjectKeyIdentifierExtension))
                request.CertificateExtensions.Add(extension);
        }
        return request;
    }

    /// <summary>A new key of the same kind and size as the certificate's.</summary>
    internal static AsymmetricAlgorithm NewKeyLike(X509Certificate2 certificate)
    {
        using var rsa = certificate.GetRSAPublicKey();
        if (rsa is not null)
            return RSA.Create(rsa.KeySize);
        using var ecdsa = certificate.GetECDsaPublicKey()
            ?? throw new PkiException($"{certificate.Subject} has a key that is neither RSA nor ECDSA");
        return ECDsa.Create(ecdsa.ExportParameters(false).Curve);
    }

    private KeyPair Sign(CertificateRequest request, AsymmetricAlgorithm key, TimeProvider time, Validity validity)
    {
        var now = time.GetUtcNow();
        if (NotAfter <= now)
            throw new PkiException(
                $"the CA {_certificate.Subject} expired on {NotAfter:u}, so nobody accepts what it signs; replace it with: ballast certs "
                    + "rotate-ca"
            );
        if (HasKeyIdentifier)
            request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(_certificate, true, false));
        var (from, until) = validity;
        if (until > NotAfter)
            until = NotAfter;
        if (from < NotBefore)
            from = NotBefore;
        var serial = RandomNumberGenerator.GetBytes(8);
        serial[0] &= 0x7f;
        using var own = _certificate.GetRSAPrivateKey() as AsymmetricAlgorithm ?? _certificate.GetECDsaPrivateKey()!;
        // Use a signature generator, so that the CA's key type may differ.
        var generator = own is RSA rsa
            ? X509SignatureGenerator.CreateForRSA(rsa, RSASignaturePadding.Pkcs1)
            : X509SignatureGenerator.CreateForECDsa((ECDsa)own);
        using var certificate = request.Create(_certificate.SubjectName, generator, from, until, serial);
        return new(certificate.ExportCertificatePem() + "\n", key.PrivateKeyPem());
    }

    /// <summary>A certificate signing request for a remote CA.</summary>
    public static CertificateRequest Request(CertificateSpec spec, AsymmetricAlgorithm key) =>
        Request(spec.CommonName, spec.Organizations, key);

    public void Dispose() => _certificate.Dispose();

    private static CertificateRequest Request(string commonName, IReadOnlyList<string> organizations, AsymmetricAlgorithm key)
    {
        var subject = new X500DistinguishedNameBuilder();
        foreach (var organization in organizations)
            subject.AddOrganizationName(organization);
        subject.AddCommonName(commonName);
        return key is RSA rsa
            ? new(subject.Build(), rsa, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            : new(subject.Build(), (ECDsa)key, HashAlgorithmName.SHA256);
    }
}

/// <summary>Something is wrong with the PKI's files; the message says which and what to do.</summary>
public sealed class PkiException(string message) : Exception(message);
