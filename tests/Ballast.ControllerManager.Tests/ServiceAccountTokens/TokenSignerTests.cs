using System.Security.Cryptography;
using Ballast.ControllerManager.ServiceAccountTokens;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.ServiceAccountTokens;

public sealed class TokenSignerTests
{
    [Theory]
    [InlineData("RSA")]
    [InlineData("ECDSA")]
    public void A_secret_that_comes_back_never_gets_its_revoked_token(string algorithm)
    {
        using AsymmetricAlgorithm key = algorithm == "RSA" ? RSA.Create(2048) : ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var account = new V1ServiceAccount
        {
            Metadata = new() { Name = "robot", Uid = "1" },
        };
        var secret = new V1Secret
        {
            Metadata = new() { Name = "token", Uid = "2" },
        };

        Assert.NotEqual(Sign(), Sign());

        string Sign() => TokenSigner.FromPem(key.ExportPkcs8PrivateKeyPem()).Sign(account, secret);
    }
}
