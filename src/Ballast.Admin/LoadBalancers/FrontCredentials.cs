using Ballast.Admin.Kubeconfigs;
using Ballast.Admin.Pki;
using Ballast.Client.Certificates;

namespace Ballast.Admin.LoadBalancers;

/// <summary>A front load balancer's identity, which may watch the list of API servers.</summary>
public static class FrontCredentials
{
    public static CertificateSpec User { get; } = new(Signer.LoadBalancerUser) { Client = true };

    /// <summary>A kubeconfig of one cluster and one user.</summary>
    /// <param name="server">The load balancer as its own host reaches it; its certificate is an API server's.</param>
    /// <param name="ca">The cluster's CA.</param>
    public static string Kubeconfig(Uri server, CertificateAuthority ca, TimeProvider time) =>
        new Kubeconfig(server.GetLeftPart(UriPartial.Authority), "kubernetes", User.CommonName)
        {
            TlsServerName = HostBalancer.ServerName,
        }.Text(ca.CertificatePem, ca.Issue(User, KeyAlgorithm.EcdsaP256, time));
}
