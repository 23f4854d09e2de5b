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

    /// <summary>
    /// The node's load balancer finds a failed server and closes its connections, so pings are only for a connection that is lost alone.
    /// A kubelet sends none, because it renews its Lease every 10 s. The connection stays: the servers rebalance their clients themselves.
    /// </summary>
    public static ConnectionSettings BehindNodeLocalBalancer { get; } =
        new(Default.KeepAlive! with { PingAfter = TimeSpan.FromSeconds(12) }, Lifetime: Timeout.InfiniteTimeSpan);

    /// <summary>For a component of which every node has one.</summary>
    public static ConnectionSettings OfNode(KubernetesClientConfiguration config)
    {
        var isBalanced =
            config.TlsServerName == NodeLocalBalancer.ServerName
            && Uri.TryCreate(config.Host, UriKind.Absolute, out var server)
            && server.Port == NodeLocalBalancer.Port;
        return isBalanced ? BehindNodeLocalBalancer : Default;
    }
}
