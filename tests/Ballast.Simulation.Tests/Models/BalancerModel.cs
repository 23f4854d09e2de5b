using Ballast.Client;
using Ballast.ComponentBase.Health;
using Ballast.LoadBalancer.Backends;
using Ballast.LoadBalancer.Balancing;
using Ballast.LoadBalancer.Health;
using Ballast.Simulation.Tests.Networking;
using Ballast.Simulation.Tests.Worlds;
using Microsoft.Extensions.Logging;
using Prometheus;

namespace Ballast.Simulation.Tests.Models;

/// <summary>A host's load balancer, with the real health checks, ejection and choice of a server. Its sockets are modelled.</summary>
internal sealed class BalancerModel : IHealthProbe
{
    public const string Service = "balancer";

    private readonly Process _process;
    private readonly BackendPool _pool;
    private readonly BackendSelector _selector;
    private readonly Dictionary<string, (Host Host, Channel Checks)> _servers;
    private readonly HashSet<Backend> _ejected = [];
    private readonly Dictionary<string, TcpModel> _tcp = [];

    /// <param name="interval">Between two health checks, in seconds.</param>
    public BalancerModel(Process process, IReadOnlyList<Host> servers, double interval)
    {
        (_process, _pool) = (process, new(process));
        _servers = servers.ToDictionary(
            host => host.Name,
            host => (host, Channel.To(process, host, ApiServerModel.Service, 10, keepAlive: null))
        );
        _pool.Start([.. servers.Select(host => new BackendAddress(host.Name, 6443))], []);
        _selector = new(_pool, new LeastConnectionsPolicy());
        var options = new HealthMonitorOptions(TimeSpan.FromSeconds(interval), DrainTimeout: TimeSpan.FromSeconds(15));
        Health = new(_pool, this, options, new(Metrics.NewCustomRegistry(), _pool), process, process.Logs.CreateLogger<HealthMonitor>());
        Health.Changed += NoteEjections;
        process.Listener = this;
        process.RunMain(Health.RunAsync(CancellationToken.None));
    }

    public bool SharesConnection => true;

    public HealthMonitor Health { get; }

    public IReadOnlyList<Backend> Servers => _pool.Backends;

    /// <summary>The sabotage: a server that accepts connections counts as ready.</summary>
    public bool ChecksOnlyTcp { get; init; }

    /// <summary>The servers are upstream's, or older ones of ours.</summary>
    public bool GetsNoHeartbeats { get; init; }

    /// <summary>Checks, and requests for heartbeats.</summary>
    public int Requests { get; private set; }

    /// <summary>Null if the host's balancer runs, and has all servers as ready.</summary>
    public static string? ProblemOn(Host host) =>
        host.Find(Service)?.Listener is not BalancerModel balancer ? $"{host} has no balancer"
        : balancer.Servers.FirstOrDefault(server => server.Health.State != BackendState.Ready) is { } server
            ? $"{host} has {server} as {server.Health.State}"
        : null;

    /// <summary>Through the balancer of the client's own host.</summary>
    public static Channel Through(Process client) => new(client, ClientFactory.ConnectTimeout.TotalSeconds, async cancel =>
        {
            if (await Connection.ConnectAsync(client, client.Host, Service, cancel) is not { Listener: BalancerModel balancer } process)
                return null;
            var hello = new Connection(client, process);
            try
            {
                return await hello.CallAsync(token => balancer.AcceptAsync(client, token), cancel);
            }
            finally
            {
                hello.Close();
            }
        });

    public async ValueTask<string?> ProbeAsync(BackendAddress address, CancellationToken cancel)
    {
        Requests++;
        if (ChecksOnlyTcp)
            return await Probes.AcceptsAsync(_process, _servers[address.Host].Host, ApiServerModel.Service, cancel)
                ? null
                : throw new HttpRequestException("refused");
        await SendAsync(address, cancel);
        var failure = await _servers[address.Host]
            .Checks.CallAsync((ApiServerModel server, CancellationToken token) => server.Storage.ProbeAsync(token), cancel);
        return failure is null ? null : IHealthProbe.WithoutEtcd;
    }

    /// <summary>The network has no streams, so each heartbeat is the answer to a call that waits for it.</summary>
    public async Task ListenAsync(BackendAddress address, TimeSpan period, Action<byte> heartbeat, CancellationToken cancel)
    {
        Requests++;
        if (ChecksOnlyTcp || GetsNoHeartbeats)
            return;
        var checks = _servers[address.Host].Checks;
        while (await checks.CallAsync<ApiServerModel, byte?>(NextAsync, cancel) is { } sent)
            heartbeat(sent);

        async Task<byte?> NextAsync(ApiServerModel server, CancellationToken token)
        {
            var group = server.Heartbeats.Join(period);
            try
            {
                return await server.Heartbeats.NextAsync(group).WaitAsync(token);
            }
            finally
            {
                server.Heartbeats.Leave(group);
            }
        }
    }

    public async Task PingAsync(BackendAddress address, CancellationToken cancel) =>
        await (await SendAsync(address, cancel)).PingAsync(cancel);

    public Task ReportEjectionAsync(BackendAddress address, CancellationToken cancel) => PingAsync(address, cancel);

    public TcpInfo? TcpInfoOf(BackendAddress address) => _tcp.GetValueOrDefault(address.Host)?.Info;

    private async Task<Connection> SendAsync(BackendAddress address, CancellationToken cancel)
    {
        var connection = await _servers[address.Host].Checks.OpenAsync(cancel);
        if (_tcp.GetValueOrDefault(address.Host)?.Connection != connection)
            _tcp[address.Host] = new(connection);
        _tcp[address.Host].Send();
        return connection;
    }

    private void NoteEjections()
    {
        _ejected.RemoveWhere(server => !server.IsEjected);
        foreach (var server in Servers.Where(server => server.IsEjected && _ejected.Add(server)))
            _process.World.Moved($"{_process} ejects {server}");
    }

    /// <summary>As <c>FirstFlight</c>: server after server gets the client's hello, until one answers.</summary>
    private async Task<Connection?> AcceptAsync(Process client, CancellationToken cancel)
    {
        for (var end = _process.World.Now + 10; _process.World.Now < end; await _process.DelayAsync(0.5, cancel))
        {
            for (HashSet<Backend> tried = []; _selector.Next(tried) is { } backend; )
            {
                tried.Add(backend);
                var evicted = backend.Evicted;
                if (await ConnectAsync(backend, cancel) is { } server && await IsAnsweredAsync(backend, server, tried, cancel))
                    return Relay(client, backend, server, evicted);
            }
        }
        return null;
    }

    /// <summary>Unlike <c>BackendConnector</c>, it gives a slow attempt up when it begins the next.</summary>
    private async Task<Process?> ConnectAsync(Backend backend, CancellationToken cancel)
    {
        var connecting = Connection.ConnectAsync(_process, _servers[backend.Address.Host].Host, ApiServerModel.Service, cancel);
        var unanswered = backend.Unanswered;
        await Task.WhenAny(connecting, _process.DelayAsync(1, unanswered));
        if (connecting is { IsCompletedSuccessfully: true, Result: { } server })
            return server;
        cancel.ThrowIfCancellationRequested();
        if (connecting.IsCompleted)
            Health.ReportFailure(backend, "connect: refused");
        else
            Health.RequestCheck(backend);
        return null;
    }

    private async Task<bool> IsAnsweredAsync(Backend backend, Process server, HashSet<Backend> tried, CancellationToken cancel)
    {
        var connection = new Connection(_process, server);
        var hello = connection.PingAsync(cancel);
        // A slow server is left only for one that is known to be ready.
        do await hello.WaitAsync(backend.Unanswered).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (!hello.IsCompleted && _selector.Next(tried) is not { Health.State: BackendState.Ready });
        connection.Close();
        if (!hello.IsCompletedSuccessfully)
            Health.RequestCheck(backend);
        return hello.IsCompletedSuccessfully;
    }

    private Connection Relay(Process client, Backend backend, Process server, CancellationToken evicted)
    {
        var settings = client.Service == Worker.Service ? ConnectionSettings.Kubelet : ConnectionSettings.Default;
        var connection = new Connection(client, _process, server) { KeepAlive = settings.KeepAlive, Relayed = Relayed };
        backend.Enter();
        connection.Closed += backend.Leave;
        evicted.Register(connection.Close);
        return connection;

        void Relayed(bool toServer)
        {
            if (toServer)
                Health.ExpectAnswer(backend);
            else
                backend.Heard(_process.GetTimestamp());
        }
    }
}
