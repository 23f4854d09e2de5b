using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ballast.Kubelet.Runtimes;
using Org.BouncyCastle.Asn1;
using Org.BouncyCastle.Asn1.X509;
using Org.BouncyCastle.Crypto.Parameters;
using Org.BouncyCastle.Pkcs;
using Org.BouncyCastle.Security;

namespace Ballast.Kubelet.Volumes.PodCertificates;

/// <summary>A new private key for a pod.</summary>
/// <param name="Pem">In PKCS #8.</param>
/// <param name="StubRequest">An empty PKCS #10 request, which proves that the kubelet has the key.</param>
internal sealed record PodKey(string Pem, byte[] StubRequest)
{
    /// <exception cref="RuntimeException">There is no such type.</exception>
    public static PodKey Generate(string type) =>
        type switch
        {
            "RSA3072" => Rsa(3072),
            "RSA4096" => Rsa(4096),
            "ECDSAP256" => Ecdsa(ECCurve.NamedCurves.nistP256, HashAlgorithmName.SHA256),
            "ECDSAP384" => Ecdsa(ECCurve.NamedCurves.nistP384, HashAlgorithmName.SHA384),
            "ECDSAP521" => Ecdsa(ECCurve.NamedCurves.nistP521, HashAlgorithmName.SHA512),
            "ED25519" => Ed25519(),
            _ => throw new RuntimeException($"unknown key type \"{type}\""),
        };

    private static PodKey Rsa(int bits)
    {
        using var key = RSA.Create(bits);
        var request = new CertificateRequest("", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        return new(key.ExportPkcs8PrivateKeyPem() + "\n", request.CreateSigningRequest());
    }

    private static PodKey Ecdsa(ECCurve curve, HashAlgorithmName hash)
    {
        using var key = ECDsa.Create(curve);
        return new(key.ExportPkcs8PrivateKeyPem() + "\n", new CertificateRequest("", key, hash).CreateSigningRequest());
    }

    /// <summary>.NET has none.</summary>
    private static PodKey Ed25519()
    {
        var key = new Ed25519PrivateKeyParameters(new SecureRandom());
        var nobody = X509Name.GetInstance(new DerSequence());
        var request = new Pkcs10CertificationRequest("Ed25519", nobody, key.GeneratePublicKey(), new DerSet(), key);
        // Version 1 of PKCS #8, as in RFC 8410. Not every library reads the version 2 that BouncyCastle writes.
        byte[] pkcs8 = [.. Convert.FromHexString("302e020100300506032b657004220420"), .. key.GetEncoded()];
        return new(PemEncoding.WriteString("PRIVATE KEY", pkcs8) + "\n", request.GetDerEncoded());
    }
}
