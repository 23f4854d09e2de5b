using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Ballast.Etcd;

/// <summary>
/// TLS for new connections. Reloads renewed files automatically, and keeps the last good pair if the new one is mismatched or unreadable.
/// </summary>
internal sealed class EtcdTransportSecurity(EtcdTls tls)
{
    private readonly Lock _gate = new();
    private X509Certificate2? _client;
    private (string Certificate, string Key) _text;

    public SslClientAuthenticationOptions ClientOptions() =>
        new()
        {
            CertificateChainPolicy = OfflinePolicy(),
            LocalCertificateSelectionCallback = (_, _, _, _, _) => ClientCertificate(),
            RemoteCertificateValidationCallback = (_, certificate, _, errors) => IsTrusted(certificate, errors),
        };

    private X509Certificate2 ClientCertificate()
    {
        lock (_gate)
        {
            try
            {
                // Compare contents: a symlink's timestamps say nothing about its target. New connections are rare.
                var text = (File.ReadAllText(tls.CertFile), File.ReadAllText(tls.KeyFile));
                if (_client is null || text != _text)
                    (_client, _text) = (X509Certificate2.CreateFromPem(text.Item1, text.Item2), text);
            }
            catch (Exception failure)
                when (_client is not null
                    && failure is (IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
                )
            {
                // Both files are being replaced; the next connection looks again. One that stays wrong shows in
                // handshakes that etcd refuses.
            }
            return _client!;
        }
    }

    private bool IsTrusted(X509Certificate? certificate, SslPolicyErrors errors)
    {
        if (certificate is null || (errors & ~SslPolicyErrors.RemoteCertificateChainErrors) != 0)
            return false;
        using var chain = new X509Chain { ChainPolicy = OfflinePolicy() };
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.ImportFromPemFile(tls.CaFile);
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid("1.3.6.1.5.5.7.3.1")); // server authentication
        return chain.Build(new X509Certificate2(certificate));
    }

    /// <summary>No URL that a certificate names is ever fetched.</summary>
    private static X509ChainPolicy OfflinePolicy() =>
        new() { DisableCertificateDownloads = true, RevocationMode = X509RevocationMode.NoCheck };
}
