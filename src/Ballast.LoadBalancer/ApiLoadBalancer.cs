using System.Net;
using System.Net.Sockets;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Supervision;
using Ballast.ComponentBase.Tracing;
using Ballast.ComponentBase.VirtualAddresses;
using Ballast.LoadBalancer.Backends;
using Ballast.LoadBalancer.Balancing;
using Ballast.LoadBalancer.Endpoints;
using Ballast.LoadBalancer.Health;
using Ballast.LoadBalancer.Proxy;
using Ballast.LoadBalancer.Status;
using Ballast.LoadBalancer.VirtualAddresses;
using Microsoft.Extensions.Logging;
using Prometheus;

namespace Ballast.LoadBalancer;

/// <summary>
/// The API load balancer: passes TCP connections through to API servers whose <c>/readyz</c> is green. TLS is between client and server.
/// </summary>
public sealed class ApiLoadBalancer : IDisposable
{
    /// <summary>What <c>lb vip</c> needs to notice that this balancer has departed, and to hand the address on.</summary>
    private static readonly TimeSpan UntilAddressMoved = TimeSpan.FromSeconds(1);

    private readonly LoadBalancerOptions _options;
    private readonly TimeProvider _time;
    private readonly Departure _departure;
    private readonly BackendPool _pool;
    private readonly HealthMonitor _health;
    private readonly ReadyzProbe _probe;
    private readonly ProxyListener _listener;
    private readonly List<VirtualFront> _fronts = [];
    private readonly HashSet<BackendAddress> _virtualEndpoints;
    private readonly EndpointsFollower? _follower;
    private readonly Func<CancellationToken, Task> _renew = _ => Task.CompletedTask;
    private readonly BgpMonitor? _bgp;
    private readonly StatusServer? _status;
    private readonly Tracer? _tracer;

    /// <summary>Binds its address. Throws <see cref="UsageException"/> when it cannot do its work.</summary>
    public ApiLoadBalancer(LoadBalancerOptions options, CollectorRegistry registry, TimeProvider time, ILoggerFactory logs)
    {
        _options = options;
        _time = time;
        var state = new EndpointsState(options.StateFile, logs.CreateLogger<EndpointsState>());
        var remembered = state.Load();
        if (options.Backends.Count == 0 && remembered.Count == 0)
            throw new UsageException("no backend: name at least one API server with --backends=HOST:PORT");
        var trust = LoadTrust(options, time);
        _virtualEndpoints = [.. options.Fronts.Select(front => front.Endpoint)];

        _pool = new BackendPool(time);
        _pool.Start(options.Backends, remembered);
        var metrics = new LoadBalancerMetrics(registry, _pool);
        _departure = new(_pool, trust, time, logs.CreateLogger<Departure>());
        var policy = new LeastConnectionsPolicy();
        var history = new HistoryGuard(_pool, time);
        _probe = new ReadyzProbe(trust, time) { History = history };
        _health = new HealthMonitor(
            _pool,
            _probe,
            new(options.HealthCheckInterval, options.DrainTimeout),
            metrics,
            time,
            logs.CreateLogger<HealthMonitor>()
        );
        if (options.TracingEndpoint is { } collector)
            _tracer = new("load-balancer", $"{Environment.MachineName}/{options.Bind}", collector);
        _listener = Listen(options.Bind, isVirtual: false);
        if (options.BirdSocket.Length > 0)
        {
            _bgp = new(new(options.BirdSocket), time, logs.CreateLogger<BgpMonitor>());
            LoadBalancerMetrics.ExposeBgp(registry, _bgp);
        }
        var elector = new AddressElector(time, logs.CreateLogger<AddressElector>()) { GracePeriod = options.AddressGracePeriod };
        AddressReport.Expose(registry, elector.Reports);
        foreach (var (virtualBind, _) in options.Fronts)
        {
            var listener = Listen(virtualBind, isVirtual: true);
            var log = logs.CreateLogger<VirtualFront>();
            var route = _bgp is null ? null : new RoutePreference(RealServers(), _probe.AcceptsAsync);
            var front = new VirtualFront(listener, options.Bind.Address, RealServers(), _health, route, elector, time, log);
            _fronts.Add(front);
            LoadBalancerMetrics.ExposeHolder(registry, virtualBind.Address, () => front.Holds);
        }
        if (options.Kubeconfig.Length > 0)
            _follower = new EndpointsFollower(
                trust,
                _probe.Http,
                Reachable(_listener.Endpoint),
                _pool,
                state,
                time,
                logs.CreateLogger<EndpointsFollower>()
            )
            {
                History = history,
            };
        if (trust.IsRenewable)
            _renew = stop =>
                KubeconfigRotation.RunAsync(options.Kubeconfig, Reachable(Endpoint), time, logs.CreateLogger<KubeconfigRotation>(), stop);
        if (options.StatusBind is { } statusBind)
            _status = new StatusServer(statusBind, new(_pool, _health, policy, _listener), () => _departure.IsOver, registry, logs)
            {
                Bgp = _bgp,
            };

        ProxyListener Listen(IPEndPoint bind, bool isVirtual)
        {
            var selector = new BackendSelector(_pool, policy, except: isVirtual ? _virtualEndpoints : null);
            var connection = new ClientConnection(new(selector, _health, metrics, time), metrics, _tracer, time);
            try
            {
                return new(bind, isVirtual, connection, time, logs.CreateLogger<ProxyListener>());
            }
            catch (SocketException e)
            {
                throw new UsageException($"cannot listen on {bind}: {e.Message}");
            }
        }
    }

    /// <summary>Where clients connect.</summary>
    public IPEndPoint Endpoint => _listener.Endpoint;

    /// <summary>Where status is served, once it runs.</summary>
    public IPEndPoint? StatusEndpoint => _status?.Endpoint;

    internal BackendPool Pool => _pool;

    /// <summary>Serves until the token fires, then sends its clients away, and drains.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        if (_status is not null)
            await _status.StartAsync();
        using var checking = new CancellationTokenSource();
        var health = _health.RunAsync(checking.Token);
        var following = _follower?.RunAsync(cancel) ?? Task.CompletedTask;
        var bgp = _bgp?.RunAsync(cancel) ?? Task.CompletedTask;
        using var departed = new CancellationTokenSource();
        await Supervisor.RunAsync(
            [
                _renew,
                stop => DepartAsync(departed, stop),
                _ => _listener.RunAsync(_options.DrainTimeout, departed.Token),
                .. _fronts.Select<VirtualFront, Func<CancellationToken, Task>>(front =>
                    _ => front.RunAsync(_options.DrainTimeout, departed.Token)
                ),
            ],
            cancel
        );
        // Checks continue while connections drain: they are what moves them off a dying server.
        await checking.CancelAsync();
        await Task.WhenAll(health, following, bgp);
        if (_status is not null)
            await _status.StopAsync();
    }

    private async Task DepartAsync(CancellationTokenSource departed, CancellationToken stop)
    {
        await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            await _departure.RunAsync([_listener, .. _fronts.Select(front => front.Listener)]);
            // On all addresses, it may be serving one that another process holds. A closed port would refuse what still arrives there.
            if (_status is not null && !Reachable(Endpoint).Equals(Endpoint))
                await Task.Delay(UntilAddressMoved, _time, CancellationToken.None);
        }
        finally
        {
            await departed.CancelAsync();
        }
    }

    /// <summary>As the pool is at each enumeration.</summary>
    private IEnumerable<Backend> RealServers()
    {
        foreach (var backend in _pool.Backends.Where(backend => !_virtualEndpoints.Contains(backend.Address)))
            yield return backend;
    }

    private static ClusterTrust LoadTrust(LoadBalancerOptions options, TimeProvider time)
    {
        if (options is { CertificateAuthority: "", Kubeconfig: "" })
            throw new UsageException("servers cannot be checked without the cluster's CA: give --certificate-authority or --kubeconfig");
        try
        {
            return new(options.CertificateAuthority, options.Kubeconfig, time);
        }
        catch (Exception e)
            when (e
                    is IOException
                        or UnauthorizedAccessException
                        or System.Security.Cryptography.CryptographicException
                        or k8s.Exceptions.KubeConfigException
            )
        {
            throw new UsageException($"cannot read the cluster's credentials: {e.Message}");
        }
    }

    private static IPEndPoint Reachable(IPEndPoint bound) =>
        bound.Address.Equals(IPAddress.Any) ? new(IPAddress.Loopback, bound.Port)
        : bound.Address.Equals(IPAddress.IPv6Any) ? new(IPAddress.IPv6Loopback, bound.Port)
        : bound;

    public void Dispose()
    {
        _listener.Dispose();
        _fronts.ForEach(front => front.Dispose());
        _follower?.Dispose();
        _probe.Dispose();
        _tracer?.Dispose();
    }
}
