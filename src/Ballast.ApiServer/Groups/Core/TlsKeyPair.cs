using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Ballast.ApiServer.Groups.Core;

/// <summary>Says why a server could not use a certificate with a key, in the words of Go's TLS library.</summary>
/// <remarks>The key is parsed and never imported: an import tests RSA's primes, which takes as long as the sender likes.</remarks>
internal static class TlsKeyPair
{
    private const string Rsa = "1.2.840.113549.1.1.1";
    private const string EllipticCurve = "1.2.840.10045.2.1";
    private const string CertificateLabel = "CERTIFICATE";

    private static readonly Asn1Tag CurveTag = new(TagClass.ContextSpecific, 0, isConstructed: true);
    private static readonly Asn1Tag PointTag = new(TagClass.ContextSpecific, 1, isConstructed: true);

    /// <summary>Null if nothing is known to be wrong. Both files are PEM.</summary>
    public static string? Problem(byte[] certificateFile, byte[] keyFile)
    {
        var certificates = Blocks(certificateFile);
        var keys = Blocks(keyFile);
        if (certificates.Find(block => block.Label == CertificateLabel) is not { } certificate)
            return certificates is [{ IsKey: true }]
                ? "tls: failed to find certificate PEM data in certificate input, but did find a private key; "
                    + "PEM inputs may have been switched"
                : NotFound(certificates, "\"CERTIFICATE\" PEM block", "certificate");
        if (keys.Find(block => block.IsKey) is not { } key)
            return keys is [{ Label: CertificateLabel }]
                ? "tls: found a certificate rather than a key in the PEM for the private key"
                : NotFound(keys, "PEM block with type ending in \"PRIVATE KEY\"", "key");
        if (OfCertificate(certificate.Data) is not { } certified)
            return "x509: malformed certificate";
        if (OfPrivateKey(key.Data) is not { } own)
            return "tls: failed to parse private key";
        if (own.Algorithm != certified.Algorithm)
            return "tls: private key type does not match public key type";
        return own.Value.IsEmpty || certified.Value.IsEmpty || own.Value.Span.SequenceEqual(certified.Value.Span)
            ? null
            : "tls: private key does not match public key";
    }

    private static string NotFound(List<Block> skipped, string wanted, string input) =>
        skipped.Count == 0
            ? $"tls: failed to find any PEM data in {input} input"
            : $"tls: failed to find {wanted} in {input} input after skipping PEM blocks of the following types: "
                + $"[{string.Join(' ', skipped.Take(10).Select(block => block.Label[..Math.Min(block.Label.Length, 64)]))}]";

    private static List<Block> Blocks(ReadOnlySpan<byte> file)
    {
        List<Block> blocks = [];
        for (; PemEncoding.TryFindUtf8(file, out var found); file = file[found.Location.End..])
            blocks.Add(new(Encoding.ASCII.GetString(file[found.Label]), Encoding.ASCII.GetString(file[found.Base64Data])));
        return blocks;
    }

    private static PublicPart? OfCertificate(byte[] der)
    {
        try
        {
            using var certificate = X509CertificateLoader.LoadCertificate(der);
            var value = certificate.GetPublicKey();
            return certificate.GetKeyAlgorithm() switch
            {
                Rsa => new(Rsa, Sequence(value).ReadIntegerBytes()),
                EllipticCurve => Point(value),
                var other => new(other, default),
            };
        }
        catch (Exception problem) when (problem is CryptographicException or AsnContentException)
        {
            return null;
        }
    }

    /// <summary>What follows the version tells PKCS #8, PKCS #1 and SEC 1 apart.</summary>
    private static PublicPart? OfPrivateKey(byte[] der)
    {
        try
        {
            var key = AfterVersion(der);
            if (key.PeekTag() == Asn1Tag.Sequence)
            {
                var algorithm = key.ReadSequence().ReadObjectIdentifier();
                if (algorithm is not (Rsa or EllipticCurve))
                    return new(algorithm, default);
                key = AfterVersion(key.ReadOctetString());
            }
            if (key.PeekTag() == Asn1Tag.Integer)
                return new(Rsa, key.ReadIntegerBytes());
            key.ReadOctetString();
            if (key.HasData && key.PeekTag() == CurveTag)
                key.ReadEncodedValue();
            return Point(key.HasData ? key.ReadSequence(PointTag).ReadBitString(out _) : []);
        }
        catch (AsnContentException)
        {
            return null;
        }
    }

    /// <summary>Only the uncompressed form can be compared without arithmetic.</summary>
    private static PublicPart Point(byte[] encoded) => new(EllipticCurve, encoded is [4, ..] ? encoded : default);

    private static AsnReader Sequence(byte[] der) => new AsnReader(der, AsnEncodingRules.BER).ReadSequence();

    private static AsnReader AfterVersion(byte[] der)
    {
        var reader = Sequence(der);
        reader.ReadIntegerBytes();
        return reader;
    }

    private sealed record Block(string Label, string Base64)
    {
        public bool IsKey => Label == "PRIVATE KEY" || Label.EndsWith(" PRIVATE KEY", StringComparison.Ordinal);

        public byte[] Data => Convert.FromBase64String(Base64);
    }

    /// <param name="Algorithm">Its object identifier.</param>
    /// <param name="Value">RSA's modulus or a curve's point. Empty if it would have to be computed.</param>
    private sealed record PublicPart(string Algorithm, ReadOnlyMemory<byte> Value);
}
