using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Ballast.ComponentBase.Serving;

namespace Ballast.ComponentBase.Http;

/// <summary>How an HTTP client connects. Every handler is made here: it follows no redirect, and keeps no cookie.</summary>
public sealed record HttpTransport
{
    public ServerTrust Trust { get; init; } = ServerTrust.PublicAuthorities;

    /// <summary>The name that the server's certificate must have; by default the URL's host.</summary>
    public string? ServerName { get; init; }

    /// <summary>Asked at each handshake.</summary>
    public Func<X509Certificate2>? ClientCertificate { get; init; }

    /// <summary>For servers outside the cluster: <see cref="ProxyRules.OfEnvironment"/>. Cluster traffic never takes a proxy.</summary>
    public ProxyRules? Proxy { get; init; }

    /// <summary>Opens a connection; by default to the URL's host.</summary>
    public Func<SocketsHttpConnectionContext, CancellationToken, ValueTask<Stream>>? Connect { get; init; }

    public TimeSpan ConnectTimeout { get; init; } = Timeout.InfiniteTimeSpan;

    /// <summary>How long a connection takes new requests.</summary>
    public TimeSpan ConnectionLifetime { get; init; } = Timeout.InfiniteTimeSpan;

    /// <summary>Null for no pings. With <see cref="Connect"/>, the socket's options are that function's.</summary>
    public KeepAlive? KeepAlive { get; init; }

    /// <summary>
    /// .NET follows an answer with a ping, to size HTTP/2's window by the round trip. That doubles the messages of a client that gets only
    /// small answers, seconds apart. This holds for the whole process, and must be called before its first request.
    /// </summary>
    public static void DisableWindowSizing() =>
        AppContext.SetSwitch("System.Net.SocketsHttpHandler.Http2FlowControl.DisableDynamicWindowSizing", true);

    public HttpClient CreateClient(TimeSpan timeout) => new(CreateHandler()) { Timeout = timeout };

    public SocketsHttpHandler CreateHandler() =>
        new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseCookies = false,
            UseProxy = Proxy is not null,
            Proxy = Proxy,
            ConnectCallback = Connect ?? (KeepAlive is null ? new Dialer().ConnectAsync : KeepAlive.ConnectAsync),
            KeepAlivePingPolicy =
                KeepAlive?.WhileIdle == true ? HttpKeepAlivePingPolicy.Always : HttpKeepAlivePingPolicy.WithActiveRequests,
            KeepAlivePingDelay = KeepAlive?.PingAfter ?? Timeout.InfiniteTimeSpan,
            KeepAlivePingTimeout = KeepAlive?.AnswerWithin ?? Timeout.InfiniteTimeSpan,
            ConnectTimeout = ConnectTimeout,
            PooledConnectionLifetime = ConnectionLifetime,
            EnableMultipleHttp2Connections = true,
            SslOptions =
            {
                // This chain only puts in order what the server sent. Trust decides.
                CertificateChainPolicy = OfflineTrust.Policy([]),
                // A refusal is thrown, so that it has a reason.
                RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                    Trust.Refusal(certificate, chain, errors, ServerName) is { } refusal
                        ? throw new AuthenticationException($"tls: failed to verify certificate: x509: certificate {refusal}")
                        : true,
                LocalCertificateSelectionCallback = ClientCertificate is { } own ? (_, _, _, _, _) => own() : null,
            },
        };
}
