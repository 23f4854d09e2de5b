using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ballast.ComponentBase.Serving;

namespace Ballast.Client.Tests.Connections;

public class ServerTrustTests
{
    [Fact]
    public void Public_authorities_count_only_if_the_kubeconfig_names_none()
    {
        using var own = SelfSignedCertificate.Create("own", IPAddress.Loopback, TimeProvider.System);
        using var other = SelfSignedCertificate.Create("other", IPAddress.Loopback, TimeProvider.System);
        using var chain = new X509Chain();
        // No errors means that the machine trusts the certificate.
        Assert.True(ServerTrust.Trusts(new(), other, chain, SslPolicyErrors.None));
        Assert.True(ServerTrust.Trusts(new() { SslCaCerts = [own] }, own, chain, SslPolicyErrors.None));
        Assert.False(ServerTrust.Trusts(new() { SslCaCerts = [own] }, other, chain, SslPolicyErrors.None));
    }

    [Theory]
    [InlineData("1.3.6.1.5.5.7.3.1", true)]
    [InlineData("1.3.6.1.5.5.7.3.2", false)]
    [InlineData(null, true)]
    public void A_certificate_that_is_only_for_clients_identifies_no_server(string? usage, bool isTrusted)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (from, until) = (DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddHours(1));
        var root = new CertificateRequest("CN=ca", key, HashAlgorithmName.SHA256);
        root.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using var ca = root.CreateSelfSigned(from, until);
        using var otherKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=kubernetes", otherKey, HashAlgorithmName.SHA256);
        if (usage is not null)
            request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(usage)], false));
        using var certificate = request.Create(ca, from, until, [1]);
        using var chain = new X509Chain();
        Assert.Equal(isTrusted, ServerTrust.ChainsTo([ca], certificate, chain, SslPolicyErrors.RemoteCertificateChainErrors));
    }
}
