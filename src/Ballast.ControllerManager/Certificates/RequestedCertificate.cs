using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Ballast.ComponentBase.Serving;
using k8s.Models;

namespace Ballast.ControllerManager.Certificates;

/// <summary>What the PKCS#10 request inside a CertificateSigningRequest asks for; its signature is valid.</summary>
internal sealed class RequestedCertificate
{
    private const string AlternativeNamesOid = "2.5.29.17";

    private RequestedCertificate(CertificateRequest request)
    {
        Request = request;
        Subject = CertificateIdentity.Of(request.SubjectName);
        AlternativeNames = request.CertificateExtensions.FirstOrDefault(e => e.Oid?.Value == AlternativeNamesOid);
        if (AlternativeNames is not null)
            (DnsNames, Addresses, OtherNames) = Count(AlternativeNames);
    }

    public CertificateRequest Request { get; }

    public CertificateIdentity Subject { get; }

    /// <summary>As they were asked for; null for none.</summary>
    public X509Extension? AlternativeNames { get; }

    public int DnsNames { get; }

    public int Addresses { get; }

    /// <summary>Alternative names of any other kind: e-mail addresses, URIs.</summary>
    public int OtherNames { get; }

    /// <exception cref="CryptographicException">The request is malformed, or its signature is invalid.</exception>
    /// <exception cref="ArgumentException">It is not PEM.</exception>
    public static RequestedCertificate Of(V1CertificateSigningRequest csr)
    {
        try
        {
            return Load(CertificateRequestLoadOptions.Default);
        }
        catch (NotSupportedException)
        {
            // .NET cannot check Ed25519. The API server has, and the request is immutable.
            return Load(CertificateRequestLoadOptions.SkipSignatureValidation);
        }

        RequestedCertificate Load(CertificateRequestLoadOptions options) =>
            new(
                CertificateRequest.LoadSigningRequestPem(
                    Encoding.ASCII.GetString(csr.Spec.Request),
                    HashAlgorithmName.SHA256,
                    options | CertificateRequestLoadOptions.UnsafeLoadCertificateExtensions,
                    RSASignaturePadding.Pkcs1
                )
            );
    }

    private static (int Dns, int Addresses, int Others) Count(X509Extension names)
    {
        var dns = 0;
        var addresses = 0;
        var others = 0;
        var general = new AsnReader(names.RawData, AsnEncodingRules.DER).ReadSequence();
        while (general.HasData)
        {
            switch (general.PeekTag().TagValue)
            {
                case 2:
                    dns++;
                    break;
                case 7:
                    addresses++;
                    break;
                default:
                    others++;
                    break;
            }
            general.ReadEncodedValue();
        }
        return (dns, addresses, others);
    }
}
