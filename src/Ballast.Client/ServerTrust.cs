using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Ballast.ComponentBase.Serving;
using k8s;

namespace Ballast.Client;

/// <summary>Verifies a server's identity.</summary>
internal static class ServerTrust
{
    /// <summary>True if the server's certificate matches the requested name and chains to a configured CA.</summary>
    public static bool Trusts(KubernetesClientConfiguration config, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (config.SkipTlsVerify || errors == SslPolicyErrors.None)
            return true;
        if (certificate is null || chain is null || errors != SslPolicyErrors.RemoteCertificateChainErrors || config.SslCaCerts is null)
            return false;
        using var ours = new X509Chain { ChainPolicy = OfflineTrust.Policy(config.SslCaCerts) };
        foreach (var sent in chain.ChainElements.Skip(1))
            ours.ChainPolicy.ExtraStore.Add(sent.Certificate);
        return ours.Build((X509Certificate2)certificate);
    }
}
