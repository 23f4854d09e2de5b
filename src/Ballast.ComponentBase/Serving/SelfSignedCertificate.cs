using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Ballast.ComponentBase.Serving;

/// <summary>What a component serves with when it is given no certificate, as upstream's do: valid for a year.</summary>
public static class SelfSignedCertificate
{
    public static X509Certificate2 Create(string commonName, IPAddress address, TimeProvider time, params IEnumerable<string> otherNames)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={commonName}@{time.GetUtcNow().ToUnixTimeSeconds()}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        names.AddIpAddress(address);
        foreach (var name in otherNames)
        {
            if (IPAddress.TryParse(name, out var other))
                names.AddIpAddress(other);
            else
                names.AddDnsName(name);
        }
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.1")], critical: false));
        var now = time.GetUtcNow();
        return request.CreateSelfSigned(now.AddHours(-1), now.AddDays(365));
    }
}
