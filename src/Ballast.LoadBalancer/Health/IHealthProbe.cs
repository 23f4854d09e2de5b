using Ballast.LoadBalancer.Backends;

namespace Ballast.LoadBalancer.Health;

/// <summary>Asks a server whether it is ready.</summary>
internal interface IHealthProbe
{
    /// <summary>The reason of a server that has been told to stop.</summary>
    const string ShuttingDown = "it is shutting down";

    /// <summary>The reason of a server whose check of etcd fails.</summary>
    const string WithoutEtcd = "it does not reach etcd";

    /// <summary>
    /// Null when ready, else the server's reason. Throws when there is no answer: <see cref="HttpRequestException"/>,
    /// or <see cref="OperationCanceledException"/> when the time given by the token is up.
    /// </summary>
    ValueTask<string?> ProbeAsync(BackendAddress address, CancellationToken cancel);

    /// <summary>
    /// Has the server say once in each period that it is ready, until it is not. False if it does not offer that. Throws like
    /// <see cref="ProbeAsync"/>.
    /// </summary>
    Task<bool> ListenAsync(BackendAddress address, TimeSpan period, Action<byte> heartbeat, CancellationToken cancel);

    /// <summary>Completes when the server answers a request that needs no etcd. Throws like <see cref="ProbeAsync"/>.</summary>
    Task PingAsync(BackendAddress address, CancellationToken cancel);

    /// <summary>Tells the server that another one is ready, and has its clients now. Throws like <see cref="ProbeAsync"/>.</summary>
    Task ReportEjectionAsync(BackendAddress address, CancellationToken cancel);

    /// <summary>Whether the server's host accepts connections for it, however busy it is. Null if that cannot be determined.</summary>
    Task<bool?> AcceptsAsync(BackendAddress address, CancellationToken cancel);
}
