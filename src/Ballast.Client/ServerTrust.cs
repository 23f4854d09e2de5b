using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Ballast.ComponentBase.Serving;
using k8s;

namespace Ballast.Client;

/// <summary>Verifies a server's identity.</summary>
public static class ServerTrust
{
    /// <summary>True if the certificate has the requested name and chains to a configured CA, or without one to a public CA.</summary>
    public static bool Trusts(KubernetesClientConfiguration config, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (config.SkipTlsVerify)
            return true;
        if (config.SslCaCerts is null or { Count: 0 })
            return errors == SslPolicyErrors.None;
        return ChainsTo(config.SslCaCerts, certificate, chain, errors);
    }

    /// <summary>True if the certificate is for a server with the requested name, and chains to one of these CAs.</summary>
    public static bool ChainsTo(
        X509Certificate2Collection authorities,
        X509Certificate? certificate,
        X509Chain? chain,
        SslPolicyErrors errors
    )
    {
        if (certificate is null || chain is null || (errors & ~SslPolicyErrors.RemoteCertificateChainErrors) != 0)
            return false;
        using var ours = new X509Chain { ChainPolicy = OfflineTrust.ServerPolicy(authorities) };
        foreach (var sent in chain.ChainElements.Skip(1))
            ours.ChainPolicy.ExtraStore.Add(sent.Certificate);
        return ours.Build((X509Certificate2)certificate);
    }
}
