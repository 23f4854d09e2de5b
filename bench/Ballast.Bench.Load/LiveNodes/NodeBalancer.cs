using Ballast.LoadBalancer;
using Ballast.LoadBalancer.Backends;
using Ballast.LoadBalancer.Health;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Bench.Load.LiveNodes;

/// <summary>The real health checks of a node's load balancer. It relays nothing, because a real one does that on its own machine.</summary>
internal static class NodeBalancer
{
    /// <param name="ejected">Hears the address of each server that is ejected.</param>
    public static async Task RunAsync(
        string kubeconfig,
        IReadOnlyList<BackendAddress> servers,
        Action<BackendAddress> ejected,
        CancellationToken stop
    )
    {
        var time = new OwnMachine();
        var pool = new BackendPool(time);
        pool.Start(servers, []);
        using var probe = new ReadyzProbe(new ClusterTrust("", kubeconfig, time), time);
        var health = new HealthMonitor(
            pool,
            probe,
            new(Interval: TimeSpan.FromSeconds(2), DrainTimeout: TimeSpan.FromSeconds(15)),
            new(Prometheus.Metrics.NewCustomRegistry(), pool),
            time,
            NullLogger<HealthMonitor>.Instance
        );
        health.Changed += () =>
        {
            foreach (var server in pool.Backends.Where(server => server.IsEjected))
                ejected(server.Address);
        };
        await health.RunAsync(stop);
    }

    /// <summary>Machines boot at different times, so their loops do not wake together.</summary>
    private sealed class OwnMachine : TimeProvider
    {
        private readonly long _uptime = Random.Shared.NextInt64(60 * System.TimestampFrequency);

        public override long GetTimestamp() => base.GetTimestamp() + _uptime;
    }
}
