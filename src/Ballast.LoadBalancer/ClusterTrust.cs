using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ballast.Client;
using Ballast.ComponentBase.Http;

namespace Ballast.LoadBalancer;

/// <summary>
/// The cluster's CA, which every server is checked against, and the balancer's own credentials. Follows their files, and keeps using what
/// it read last while they cannot be read. Safe for concurrent use.
/// </summary>
internal sealed class ClusterTrust
{
    // Only a ping finds a connection dead that a proxy or a firewall on its way still acknowledges.
    public static readonly KeepAlive KeepAlive = new(
        PingAfter: TimeSpan.FromSeconds(5),
        AcknowledgeWithin: TimeSpan.FromSeconds(5),
        AnswerWithin: TimeSpan.FromSeconds(30)
    )
    {
        WhileIdle = true,
    };

    private readonly KubeconfigFile? _kubeconfig;
    private readonly TimeProvider _time;
    private volatile AuthorityFile? _authority;

    /// <summary>From a CA file, a kubeconfig, or both; the file's CA is used when both name one. An empty path is none.</summary>
    public ClusterTrust(string certificateAuthority, string kubeconfig, TimeProvider time)
    {
        _authority = certificateAuthority.Length > 0 ? AuthorityFile.Read(certificateAuthority) : null;
        _kubeconfig = kubeconfig.Length > 0 ? new(kubeconfig) : null;
        _time = time;
        if (Authorities().Count == 0)
            throw new CryptographicException($"{kubeconfig} names no CA certificate: give --certificate-authority");
    }

    public string? Token => _kubeconfig?.Current.Config.AccessToken;

    public bool HasClientCertificate => _kubeconfig?.Current.ClientCertificate is not null;

    public bool HasExpired => _kubeconfig?.Current.ClientCertificate?.NotAfter < _time.GetUtcNow();

    public bool IsRenewable => _kubeconfig is not null && KubeconfigRotation.Renews(_kubeconfig.Current);

    /// <summary>Opens new connections when the client certificate changes, because a server refuses the old one once it expires.</summary>
    /// <param name="connectionLifetime">How long a connection takes new requests.</param>
    /// <param name="connect">Opens a connection; null to connect to the request's host.</param>
    public HttpMessageHandler CreateHandler(
        TimeSpan connectionLifetime,
        Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>>? connect = null,
        bool isAnonymous = false
    )
    {
        return _kubeconfig is null || isAnonymous ? Sockets(null) : new CertificateRotationHandler(_kubeconfig, Sockets, _time);

        SocketsHttpHandler Sockets(X509Certificate2? own) =>
            new HttpTransport
            {
                Trust = ServerTrust.Current(() => ServerTrust.Of(Authorities())),
                ClientCertificate = own is null ? null : () => own,
                Connect = connect,
                ConnectionLifetime = connectionLifetime,
                KeepAlive = KeepAlive,
            }.CreateHandler();
    }

    private X509Certificate2Collection Authorities()
    {
        if (_authority is not { } known)
            return _kubeconfig?.Current.Config.SslCaCerts ?? [];
        try
        {
            if (File.ReadAllText(known.Path) != known.Text)
                _authority = known = AuthorityFile.Read(known.Path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            // It is being replaced; the next connection looks again.
        }
        return known.Certificates;
    }

    private sealed record AuthorityFile(string Path, string Text, X509Certificate2Collection Certificates)
    {
        public static AuthorityFile Read(string path)
        {
            var file = new AuthorityFile(path, File.ReadAllText(path), []);
            file.Certificates.ImportFromPem(file.Text);
            return file.Certificates.Count > 0 ? file : throw new CryptographicException($"{path} contains no certificate");
        }
    }
}
