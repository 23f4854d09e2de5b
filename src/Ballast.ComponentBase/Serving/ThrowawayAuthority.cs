using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Ballast.ComponentBase.Serving;

/// <summary>A certificate and its key, as PEM.</summary>
public sealed record PemPair(string Certificate, string Key)
{
    public X509Certificate2 Load() => TlsCertificate.FromPem(Certificate, Key);

    /// <summary>Creates <c>PATH.crt</c> and <c>PATH.key</c>.</summary>
    public (string CertificateFile, string KeyFile) Save(string path)
    {
        File.WriteAllText(path + ".crt", Certificate);
        PrivateFile.Create(path + ".key", Key);
        return (path + ".crt", path + ".key");
    }
}

/// <summary>The CA of a cluster that lives for one test. Its certificates last as long as a test may move the clock.</summary>
public sealed class ThrowawayAuthority : IDisposable
{
    private readonly X509Certificate2 _ca;
    private readonly DateTimeOffset _from = DateTimeOffset.UtcNow.AddHours(-1);
    private readonly DateTimeOffset _until;

    /// <param name="lifetime">Null for <see cref="Lifetime"/>.</param>
    public ThrowawayAuthority(TimeSpan? lifetime = null)
    {
        _until = _from + (lifetime ?? Lifetime);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=kubernetes", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.DigitalSignature, true)
        );
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        _ca = request.CreateSelfSigned(_from, _until);
        Own = new(_ca.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }

    public static TimeSpan Lifetime { get; } = TimeSpan.FromDays(20 * 365);

    public PemPair Own { get; }

    public PemPair Client(string user, params IEnumerable<string> groups)
    {
        var subject = new X500DistinguishedNameBuilder();
        foreach (var group in groups)
            subject.AddOrganizationName(group);
        subject.AddCommonName(user);
        return Issue(subject.Build(), "1.3.6.1.5.5.7.3.2", []);
    }

    /// <summary>For the loopback address and <paramref name="dnsNames"/>.</summary>
    public PemPair Server(string commonName, params IEnumerable<string> dnsNames)
    {
        var subject = new X500DistinguishedNameBuilder();
        subject.AddCommonName(commonName);
        return Issue(subject.Build(), "1.3.6.1.5.5.7.3.1", dnsNames);
    }

    public PemPair Issue(X500DistinguishedName subject, string usage, IEnumerable<string> dnsNames)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        foreach (var name in dnsNames)
            names.AddDnsName(name);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(usage)], false));
        // Python's TLS demands it.
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(_ca, true, false));
        using var certificate = request.Create(_ca, _from, _until, RandomNumberGenerator.GetBytes(8));
        return new(certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }

    public void Dispose() => _ca.Dispose();
}
