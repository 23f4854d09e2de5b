using Ballast.ComponentBase.Http;
using k8s;

namespace Ballast.Client;

/// <summary>How a client keeps its connection to the API.</summary>
/// <param name="KeepAlive">Null for no pings.</param>
/// <param name="Lifetime">How long a connection takes new requests. Its watches keep it open for longer.</param>
public sealed record ConnectionSettings(KeepAlive? KeepAlive, TimeSpan Lifetime)
{
    /// <summary>For a client that has to notice a failed server by itself, or that leads and must notice it soon.</summary>
    public static ConnectionSettings Default { get; } =
        new(
            new(PingAfter: TimeSpan.FromSeconds(2), AcknowledgeWithin: TimeSpan.FromSeconds(4), AnswerWithin: TimeSpan.FromSeconds(15)),
            Lifetime: TimeSpan.FromMinutes(5)
        );

    /// <summary>It renews its Lease every 10 s, so it sends no ping while all is well.</summary>
    public static ConnectionSettings Kubelet { get; } = BehindNodeLocalBalancer(pingAfter: TimeSpan.FromSeconds(12));

    /// <summary>Only its pings tell it that it is cut off from all servers, and has to give up the addresses of Services.</summary>
    public static ConnectionSettings KubeProxy { get; } = BehindNodeLocalBalancer(pingAfter: TimeSpan.FromSeconds(5));

    /// <summary>Whether a kubeconfig leads to the load balancer of its own node.</summary>
    internal static bool IsNodeLocal(KubernetesClientConfiguration config) =>
        config.TlsServerName == NodeLocalBalancer.ServerName
        && Uri.TryCreate(config.Host, UriKind.Absolute, out var server)
        && server.Port == NodeLocalBalancer.Port;

    /// <summary>
    /// That balancer finds a failed server and closes its connections, so pings can be rare. A connection stays for good, because the
    /// servers rebalance their clients themselves.
    /// </summary>
    private static ConnectionSettings BehindNodeLocalBalancer(TimeSpan pingAfter) =>
        new(Default.KeepAlive! with { PingAfter = pingAfter }, Lifetime: Timeout.InfiniteTimeSpan);
}
