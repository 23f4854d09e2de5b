using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Ballast.Kubelet.Tests;

/// <summary>Asks a kubelet on loopback as an administrator, with a CA of its own.</summary>
internal sealed class KubeletClient : IDisposable
{
    private readonly X509Certificate2 _certificate;
    private readonly HttpClient _http;

    /// <param name="caFile">Is written, for the kubelet to trust.</param>
    public KubeletClient(string caFile)
    {
        var (start, end) = (DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddHours(1));
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=kubernetes", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using var ca = request.CreateSelfSigned(start, end);
        File.WriteAllText(caFile, ca.ExportCertificatePem());
        request = new("CN=admin, O=system:masters", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.2")], false));
        using var issued = request.Create(ca, start, end, [1]);
        _certificate = issued.CopyWithPrivateKey(key);
        _http = new(
            new SocketsHttpHandler
            {
                UseProxy = false,
                SslOptions =
                {
                    ClientCertificates = [_certificate],
                    RemoteCertificateValidationCallback = (_, server, _, _) => server is not null,
                },
            }
        );
    }

    public Task<string> GetAsync(int port, string path) =>
        _http.GetStringAsync(new Uri($"https://127.0.0.1:{port}{path}"), TestContext.Current.CancellationToken);

    public void Dispose()
    {
        _http.Dispose();
        _certificate.Dispose();
    }
}
