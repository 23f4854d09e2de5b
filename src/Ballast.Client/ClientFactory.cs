using System.Net;
using System.Security.Cryptography.X509Certificates;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Http;
using Ballast.ComponentBase.Metrics;
using Ballast.ComponentBase.Waiting;
using k8s;

namespace Ballast.Client;

/// <summary>Creates API clients that survive the failure of their server.</summary>
/// <remarks>
/// While anything is in flight, a watch included, pings notice a failed server: see <see cref="ConnectionSettings"/>.
/// Reads, and writes that were never sent, are retried for about two seconds; a write whose response was lost is not,
/// because only the caller knows whether it is safe to repeat. The CA is read again for every new connection. A changed client certificate
/// is used for new requests about a second later; in-flight requests finish on their existing connection.
/// </remarks>
public static class ClientFactory
{
    private const string PodAuthorities = "/var/run/secrets/kubernetes.io/serviceaccount/ca.crt";

    /// <summary>
    /// With TLS. A handshake that is given up costs a busy server another. But it must end before the request's own limit, or a write that
    /// was never sent would not be sent again.
    /// </summary>
    internal static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(25);

    /// <summary>After <see cref="HttpTransport.DisableWindowSizing"/> it does not grow, and .NET's 64 KiB would slow down a list.</summary>
    private const int StreamWindow = 1 << 20;

    /// <summary>A client for the current context of a kubeconfig file.</summary>
    /// <param name="kubeconfigPath">The file; paths in it are relative to it.</param>
    /// <param name="userAgent">The component's name, as the server's audit and metrics show it.</param>
    /// <param name="fence">The leadership that all writes are made under; null for a client that writes regardless of leadership.</param>
    /// <param name="proxy">Only for a command that is run from outside the cluster, as kubectl is.</param>
    /// <param name="retryFor">For work that should outlast a stall of the API: what is safe to resend is resent for that long.</param>
    /// <exception cref="k8s.Exceptions.KubeConfigException">The file is missing or wrong.</exception>
    public static ApiClient Create(
        string kubeconfigPath,
        string userAgent,
        WriteFence? fence = null,
        ProxyRules? proxy = null,
        TimeSpan retryFor = default
    )
    {
        var file = new KubeconfigFile(kubeconfigPath);
        return new ApiClient(file.Current.Config, Transport(file, withCertificate: true, fence, proxy, retryFor), userAgent);
    }

    /// <summary>
    /// As <see cref="Create(string, string, WriteFence?, ProxyRules?, TimeSpan)"/>, for a client whose requests wait for tokens.
    /// </summary>
    public static ApiClient CreateLimited(string kubeconfigPath, string userAgent, WriteFence? fence, TokenBucket rate)
    {
        var file = new KubeconfigFile(kubeconfigPath);
        var transport = Transport(file, withCertificate: true, fence, proxy: null);
        return new ApiClient(file.Current.Config, new RateLimitHandler(rate, transport), userAgent);
    }

    /// <summary>A client for the kubeconfig that a component's flag names.</summary>
    /// <exception cref="UsageException">The file is missing or wrong.</exception>
    public static ApiClient FromFlag(string flag, string kubeconfigPath, string userAgent) =>
        NamingFlag(flag, () => Create(kubeconfigPath, userAgent));

    /// <summary>As <see cref="FromFlag"/>, for a component that every node runs.</summary>
    /// <param name="ifBalanced">Applies if the kubeconfig leads to the node's own load balancer.</param>
    /// <exception cref="UsageException">The file is missing or wrong.</exception>
    public static ApiClient ForNode(string flag, string kubeconfigPath, string userAgent, ConnectionSettings ifBalanced) =>
        NamingFlag(flag, () =>
        {
            var file = new KubeconfigFile(kubeconfigPath);
            var settings = ConnectionSettings.IsNodeLocal(file.Current.Config) ? ifBalanced : ConnectionSettings.Default;
            var transport = Transport(file, withCertificate: true, fence: null, proxy: null, settings: settings);
            return new ApiClient(file.Current.Config, transport, userAgent);
        });

    private static ApiClient NamingFlag(string flag, Func<ApiClient> create)
    {
        try
        {
            return create();
        }
        catch (Exception wrong) when (wrong is k8s.Exceptions.KubeConfigException or IOException)
        {
            throw new UsageException($"--{flag}: {wrong.Message}");
        }
    }

    /// <summary>
    /// A client of one API server, past any load balancer. Credentials go only to a server whose certificate has the name
    /// <c>kubernetes.default.svc</c>, because its address may come from an object that others can write.
    /// </summary>
    /// <param name="pings">False for a client that would wait for a dead server for ever, as many do.</param>
    /// <exception cref="k8s.Exceptions.KubeConfigException">The file is missing or wrong.</exception>
    public static ApiClient CreateDirect(
        string kubeconfigPath,
        IPEndPoint server,
        string userAgent,
        ProxyRules? proxy = null,
        bool pings = true
    )
    {
        var file = new KubeconfigFile(kubeconfigPath);
        var config = KubeconfigReader.Load(kubeconfigPath);
        (config.Host, config.TlsServerName) = ($"https://{server}", "kubernetes.default.svc");
        var settings = pings ? ConnectionSettings.Default : ConnectionSettings.Default with { KeepAlive = null };
        var sockets = new CertificateRotationHandler(
            file,
            certificate => Sockets(config, TrustOf(file), certificate, proxy, settings),
            TimeProvider.System
        );
        return new ApiClient(config, new RequestTimeoutHandler(TimeProvider.System, sockets), userAgent);
    }

    /// <summary>Creates a client from a token, without reading any file.</summary>
    /// <param name="server"><c>https://HOST:PORT</c>.</param>
    /// <param name="caPem">The CA that the server's certificate must chain to.</param>
    /// <param name="token">The bearer token.</param>
    /// <param name="userAgent">The component's name.</param>
    public static ApiClient Create(string server, string caPem, string token, string userAgent)
    {
        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPem(caPem);
        var config = new KubernetesClientConfiguration
        {
            Host = server,
            SslCaCerts = authorities,
            AccessToken = token,
        };
        return WithToken(config, TrustOf(config), userAgent);
    }

    /// <summary>A client with the service account of the pod that this runs in, whose token and CA are read again.</summary>
    /// <returns>Null outside a pod.</returns>
    public static ApiClient? InCluster(string userAgent) =>
        KubernetesClientConfiguration.IsInCluster()
            ? WithToken(KubernetesClientConfiguration.InClusterConfig(), ServerTrust.OfFile(PodAuthorities), userAgent)
            : null;

    /// <summary>
    /// Like <see cref="Create(string, string, WriteFence?, ProxyRules?, TimeSpan)"/>, for clients that each have a token instead of the
    /// kubeconfig's credentials.
    /// </summary>
    public static TokenClients CreateTokenClients(string kubeconfigPath, WriteFence? fence = null)
    {
        var file = new KubeconfigFile(kubeconfigPath);
        var config = file.Current.Config;
        var server = new KubernetesClientConfiguration
        {
            Host = config.Host,
            SslCaCerts = config.SslCaCerts,
            SkipTlsVerify = config.SkipTlsVerify,
            TlsServerName = config.TlsServerName,
        };
        return new TokenClients(server, Transport(file, withCertificate: false, fence, proxy: null));
    }

    /// <summary>A client that sends through <paramref name="transport"/>: an API server in the same process.</summary>
    public static ApiClient Create(Uri server, HttpMessageHandler transport, string userAgent, WriteFence? fence = null) =>
        new(
            new KubernetesClientConfiguration { Host = server.ToString(), SkipTlsVerify = true },
            fence is null ? transport : new WriteFenceHandler(fence, transport),
            userAgent
        );

    private static ApiClient WithToken(KubernetesClientConfiguration config, ServerTrust trust, string userAgent)
    {
        var sockets = Sockets(config, trust, null, proxy: null, ConnectionSettings.Default);
        return new ApiClient(config, Patient(sockets, null, TimeProvider.System), userAgent);
    }

    private static HttpMessageHandler Transport(
        KubeconfigFile file,
        bool withCertificate,
        WriteFence? fence,
        ProxyRules? proxy,
        TimeSpan retryFor = default,
        ConnectionSettings? settings = null
    )
    {
        HttpMessageHandler sockets = withCertificate ? new CertificateRotationHandler(file, Connect, TimeProvider.System) : Connect(null);
        return Patient(new RequestMetricsHandler(TimeProvider.System, sockets), fence, TimeProvider.System, retryFor);

        SocketsHttpHandler Connect(X509Certificate2? certificate) =>
            Sockets(file.Current.Config, TrustOf(file), certificate, proxy, settings ?? ConnectionSettings.Default);
    }

    /// <summary>Wraps the transport so that each attempt has its own timeout and is fenced.</summary>
    internal static RetryHandler Patient(HttpMessageHandler sockets, WriteFence? fence, TimeProvider time, TimeSpan retryFor = default) =>
        new(time, Random.Shared, new RequestTimeoutHandler(time, fence is null ? sockets : new WriteFenceHandler(fence, sockets)))
        {
            RetryFor = retryFor,
        };

    private static SocketsHttpHandler Sockets(
        KubernetesClientConfiguration config,
        ServerTrust trust,
        X509Certificate2? clientCertificate,
        ProxyRules? proxy,
        ConnectionSettings settings
    )
    {
        var sockets = new HttpTransport
        {
            Trust = trust,
            Proxy = proxy,
            ServerName = config.TlsServerName is { Length: > 0 } name ? name : null,
            ClientCertificate = clientCertificate is null ? null : () => clientCertificate,
            ConnectTimeout = ConnectTimeout,
            KeepAlive = settings.KeepAlive,
            ConnectionLifetime = settings.Lifetime,
        }.CreateHandler();
        sockets.InitialHttp2StreamWindowSize = StreamWindow;
        sockets.AutomaticDecompression = DecompressionMethods.GZip;
        return sockets;
    }

    private static ServerTrust TrustOf(KubeconfigFile file) => ServerTrust.Current(() => TrustOf(file.Current.Config));

    internal static ServerTrust TrustOf(KubernetesClientConfiguration config) =>
        config.SkipTlsVerify ? ServerTrust.Any
        : config.SslCaCerts is { Count: > 0 } authorities ? ServerTrust.Of(authorities)
        : ServerTrust.PublicAuthorities;
}
