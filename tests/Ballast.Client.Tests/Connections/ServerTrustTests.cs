using System.Net;
using System.Net.Security;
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
}
