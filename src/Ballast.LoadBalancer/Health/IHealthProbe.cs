using Ballast.ComponentBase.Health;
using Ballast.LoadBalancer.Backends;

namespace Ballast.LoadBalancer.Health;

/// <summary>Asks a server whether it is ready.</summary>
internal interface IHealthProbe
{
    /// <summary>The reason of a server that has been told to stop.</summary>
    const string ShuttingDown = "it is shutting down";

    /// <summary>The reason of a server whose check of etcd fails.</summary>
    const string WithoutEtcd = "it does not reach etcd";

    /// <summary>The kernel probes a connection that has been quiet for so long. That costs the server's process nothing.</summary>
    static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(1);

    /// <summary>Whether a second request can use the connection of one that is open, as with HTTP/2.</summary>
    bool SharesConnection { get; }

    /// <summary>
    /// Null when ready, else the server's reason. Throws when there is no answer: <see cref="HttpRequestException"/>,
    /// or <see cref="OperationCanceledException"/> when the time given by the token is up.
    /// </summary>
    ValueTask<string?> ProbeAsync(BackendAddress address, CancellationToken cancel);

    /// <summary>
    /// Has the server say once in each period that it is ready, until it is not. It ends at once if it does not offer that. Throws like
    /// <see cref="ProbeAsync"/>.
    /// </summary>
    Task ListenAsync(BackendAddress address, TimeSpan period, Action<byte> heartbeat, CancellationToken cancel);

    /// <summary>Completes when the server answers a request that needs no etcd. Throws like <see cref="ProbeAsync"/>.</summary>
    Task PingAsync(BackendAddress address, CancellationToken cancel);

    /// <summary>Tells the server that another one is ready, and has its clients now. Throws like <see cref="ProbeAsync"/>.</summary>
    Task ReportEjectionAsync(BackendAddress address, CancellationToken cancel);

    /// <summary>Of the newest connection to the server; null if there is none.</summary>
    TcpInfo? TcpInfoOf(BackendAddress address);
}
