using System.Security.Cryptography.X509Certificates;
using Org.BouncyCastle.Crypto.Parameters;
using Org.BouncyCastle.Pkcs;
using Org.BouncyCastle.Security;

namespace Ballast.ApiServer.Groups.Certificates;

/// <summary>The key that a PKCS#10 request proves to be its author's. .NET cannot check an Ed25519 signature.</summary>
/// <param name="Algorithm">The key's OID.</param>
/// <param name="Key">As a certificate has it.</param>
/// <param name="IsSupported">Whether it is of a type that a pod can ask for.</param>
internal sealed record StubRequest(string Algorithm, byte[] Key, bool IsSupported)
{
    private static readonly string[] Curves = ["1.2.840.10045.3.1.7", "1.3.132.0.34", "1.3.132.0.35"]; // P-256, P-384, P-521

    /// <summary>Null unless it is a request that is signed with its key.</summary>
    public static StubRequest? Parse(string base64)
    {
        try
        {
            var request = new Pkcs10CertificationRequest(Convert.FromBase64String(base64));
            var info = request.GetCertificationRequestInfo().SubjectPublicKeyInfo;
            // Before the key is built: BouncyCastle tests a modulus for primality, which takes long for a huge one.
            if (info.PublicKey.GetBytes().Length > 1100)
                return null;
            var key = PublicKeyFactory.CreateKey(info);
            var isSupported = key switch
            {
                RsaKeyParameters rsa => rsa.Modulus.BitLength is 3072 or 4096,
                ECPublicKeyParameters ec => Curves.Contains(ec.PublicKeyParamSet?.Id),
                _ => key is Ed25519PublicKeyParameters,
            };
            return request.Verify(key) ? new(info.Algorithm.Algorithm.Id, info.PublicKey.GetBytes(), isSupported) : null;
        }
        catch (Exception malformed) when (malformed is not OutOfMemoryException) // the parser has no exception of its own
        {
            return null;
        }
    }

    public bool IsKeyOf(X509Certificate2 certificate) =>
        certificate.PublicKey.Oid.Value == Algorithm && certificate.GetPublicKey().AsSpan().SequenceEqual(Key);
}
