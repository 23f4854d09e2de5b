using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ballast.ComponentBase.Http;

namespace Ballast.Etcd;

/// <summary>
/// TLS for new connections. Reloads renewed files automatically, and keeps the last good pair if the new one is mismatched or unreadable.
/// </summary>
internal sealed class EtcdTransportSecurity(EtcdTls tls)
{
    private readonly Lock _gate = new();
    private X509Certificate2? _client;
    private (string Certificate, string Key) _text;

    public HttpTransport Transport => new() { Trust = ServerTrust.OfFile(tls.CaFile), ClientCertificate = ClientCertificate };

    private X509Certificate2 ClientCertificate()
    {
        lock (_gate)
        {
            try
            {
                // Compare contents: a symlink's timestamps say nothing about its target. New connections are rare.
                var text = (File.ReadAllText(tls.CertFile), File.ReadAllText(tls.KeyFile));
                if (_client is null || text != _text)
                {
                    _client = X509Certificate2.CreateFromPem(text.Item1, text.Item2);
                    _text = text;
                }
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
}
