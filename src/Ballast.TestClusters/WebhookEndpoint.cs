using System.Security.Cryptography.X509Certificates;
using Ballast.ComponentBase.Serving;

namespace Ballast.TestClusters;

/// <summary>
/// Where the API server calls the test's admission and conversion webhooks. The test serves HTTPS there, with <see cref="Certificate"/>.
/// </summary>
/// <example>
/// <code>
/// kestrel.Listen(IPAddress.Loopback, cluster.Webhooks.Port, listen => listen.UseHttps(cluster.Webhooks.Certificate));
/// </code>
/// </example>
public sealed class WebhookEndpoint
{
    private readonly PemPair _pair;

    internal WebhookEndpoint(int port, PemPair pair, string authority, string folder)
    {
        Port = port;
        _pair = pair;
        CaBundle = authority;
        CertificateDirectory = Directory.CreateDirectory(folder).FullName;
        _ = pair.Save(Path.Combine(folder, "tls"));
    }

    /// <summary>The port on 127.0.0.1.</summary>
    public int Port { get; }

    /// <summary><c>https://127.0.0.1:PORT/</c>.</summary>
    public Uri Address => new($"https://127.0.0.1:{Port}");

    /// <summary>The serving certificate, with its key.</summary>
    public X509Certificate2 Certificate => field ??= _pair.Load();

    /// <summary>A folder with the same as <c>tls.crt</c> and <c>tls.key</c>, as a pod has its Secret.</summary>
    public string CertificateDirectory { get; }

    /// <summary>The certificate's CA as PEM, for a test that registers its webhooks with its own client.</summary>
    public string CaBundle { get; }
}
