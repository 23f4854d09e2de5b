using System.Net;
using System.Net.Sockets;
using Ballast.LoadBalancer;
using Ballast.LoadBalancer.Backends;
using Ballast.LoadBalancer.Balancing;
using Ballast.LoadBalancer.Endpoints;
using Ballast.LoadBalancer.Health;
using Ballast.LoadBalancer.Proxy;
using Ballast.LoadBalancer.Status;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Bench.Load.LiveNodes;

/// <summary>
/// The real health checks of a node's load balancer, its watch of the servers' list, and its choice of a server. It relays nothing, because
/// a real one does that on its own machine.
/// </summary>
internal sealed class NodeBalancer : IDisposable
{
    private readonly BackendPool _pool;
    private readonly ReadyzProbe _probe;
    private readonly HealthMonitor _health;
    private readonly BackendConnector _connector;
    private readonly EndpointsFollower _follower;
    private int _dials;

    /// <param name="ejected">Hears the address of each server that is ejected.</param>
    public NodeBalancer(string kubeconfig, ControlPlanes planes, Action<BackendAddress> ejected)
    {
        var servers = planes.Addresses;
        var time = new OwnMachine();
        var trust = new ClusterTrust("", kubeconfig, time);
        _pool = new(time);
        _probe = new(trust, time);
        _pool.Start(servers, []);
        var metrics = new LoadBalancerMetrics(Prometheus.Metrics.NewCustomRegistry(), _pool);
        var options = new HealthMonitorOptions(Interval: TimeSpan.FromSeconds(2), DrainTimeout: TimeSpan.FromSeconds(15));
        var probe = new RunningServersProbe(_probe, planes.IsKilled);
        _health = new(_pool, probe, options, metrics, time, NullLogger<HealthMonitor>.Instance);
        _connector = new(new(_pool, new LeastConnectionsPolicy()), _health, metrics, time);
        var ownPort = IPEndPoint.Parse($"{servers[0]}");
        var noFile = new EndpointsState("", NullLogger<EndpointsState>.Instance);
        _follower = new(trust, _probe.Http, ownPort, _pool, noFile, time, NullLogger<EndpointsFollower>.Instance)
        {
            History = new(_pool, time),
        };
        _health.Changed += () =>
        {
            foreach (var server in _pool.Backends.Where(server => server.IsEjected))
                ejected(server.Address);
        };
    }

    public int Dials => _dials;

    public int HealthConnections => _pool.Backends.Count(server => _probe.TcpInfoOf(server.Address) is not null);

    public Task RunAsync(CancellationToken stop) => Task.WhenAll(_health.RunAsync(stop), _follower.RunAsync(stop));

    /// <param name="connected">Hears the number of the server.</param>
    public async ValueTask<Stream> DialAsync(Action<int>? connected, CancellationToken cancel)
    {
        BackendConnection? connection;
        while ((connection = await _connector.ConnectAsync([], cancel)) is null)
            await Task.Delay(TimeSpan.FromMilliseconds(500), cancel);
        connected?.Invoke(_pool.Backends.IndexOf(connection.Backend));
        Interlocked.Increment(ref _dials);
        return new CountedStream(connection, _health.Clients);
    }

    public void Dispose()
    {
        _follower.Dispose();
        _probe.Dispose();
    }

    private sealed class CountedStream(BackendConnection connection, ReconnectingClients clients) : NetworkStream(connection.Socket)
    {
        private bool _hasRead;

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var reading = base.ReadAsync(buffer, cancellationToken);
            return Interlocked.Exchange(ref _hasRead, true) ? reading : clients.TimeHandshakeAsync(reading);
        }

        protected override void Dispose(bool disposing)
        {
            connection.Dispose();
            base.Dispose(disposing);
        }
    }

    /// <summary>Machines boot at different times, so their loops do not wake together.</summary>
    private sealed class OwnMachine : TimeProvider
    {
        private readonly long _uptime = Random.Shared.NextInt64(60 * System.TimestampFrequency);

        public override long GetTimestamp() => base.GetTimestamp() + _uptime;
    }
}
