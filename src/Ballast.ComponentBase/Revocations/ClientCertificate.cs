using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ballast.ComponentBase.Serving;

namespace Ballast.ComponentBase.Revocations;

/// <summary>What a cluster keeps of a client certificate.</summary>
/// <param name="Id">
/// A hash of issuer, serial, subject and key. A fingerprint would not do, because an ECDSA signature has a second valid form. Nor would the
/// serial alone: with openssl, people give every certificate the same.
/// </param>
/// <param name="Serial">In upper-case hex without leading zero bytes, as openssl prints it.</param>
public sealed record ClientCertificate(
    string Id,
    string Serial,
    string User,
    IReadOnlyList<string> Groups,
    DateTimeOffset NotBefore,
    DateTimeOffset NotAfter
)
{
    /// <summary>The key identifier of its CA, if that was one of the cluster's own.</summary>
    public string? Authority { get; init; }

    /// <summary>The user of its CertificateSigningRequest; null if there was none.</summary>
    public string? RequestedBy { get; init; }

    /// <summary>The IDs of the certificates with which that request was made and approved.</summary>
    public IReadOnlyList<string> Parents { get; init; } = [];

    public static ClientCertificate Of(X509Certificate2 certificate, X509Certificate2Collection? authorities = null)
    {
        var identity = CertificateIdentity.Of(certificate);
        var serial = certificate.SerialNumberBytes.Span;
        var id = SHA256.HashData([
            .. certificate.IssuerName.RawData,
            .. serial,
            .. certificate.SubjectName.RawData,
            .. certificate.GetPublicKey(),
        ]);
        var issuer = certificate.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.KeyIdentifier ?? default;
        return new(
            Convert.ToHexStringLower(id, 0, 16),
            Convert.ToHexString(serial is [0, _, ..] ? serial[1..] : serial),
            identity.CommonName,
            identity.Organizations,
            certificate.NotBefore.ToUniversalTime(),
            certificate.NotAfter.ToUniversalTime()
        )
        {
            Authority = KeysOf(authorities ?? []).FirstOrDefault(Convert.ToHexString(issuer.Span).Equals),
        };
    }

    /// <summary>What <see cref="Authority"/> is for the certificates of these CAs.</summary>
    public static IEnumerable<string> KeysOf(X509Certificate2Collection authorities) =>
        authorities.SelectMany(ca => ca.Extensions.OfType<X509SubjectKeyIdentifierExtension>(), (_, key) => key.SubjectKeyIdentifier!);
}
