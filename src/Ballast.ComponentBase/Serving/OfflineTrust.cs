using System.Security.Cryptography.X509Certificates;

namespace Ballast.ComponentBase.Serving;

/// <summary>
/// Verifies peer certificates, for servers and clients, using local data only. Issuer and revocation list URLs are never fetched: any peer
/// could otherwise make this process call an arbitrary address and wait for it.
/// </summary>
public static class OfflineTrust
{
    /// <summary>For the options of a TLS connection, which builds a chain of its own before it asks any callback.</summary>
    public static X509ChainPolicy Policy() => new() { DisableCertificateDownloads = true, RevocationMode = X509RevocationMode.NoCheck };

    /// <summary>As above, trusting only chains to one of <paramref name="authorities"/>.</summary>
    public static X509ChainPolicy Policy(X509Certificate2Collection authorities)
    {
        var policy = Policy();
        policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        policy.CustomTrustStore.AddRange(authorities);
        return policy;
    }
}
