using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Ballast.Admin.Configuration;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Pki;
using Ballast.Bench.Load.Api;
using Ballast.Bench.Load.Measuring;
using Ballast.Bench.Load.Servers;
using Ballast.Bench.Load.Workloads;
using Ballast.ComponentBase.Serving;
using Ballast.LoadBalancer.Backends;

namespace Ballast.Bench.Load.LiveNodes;

/// <summary>Three control planes with stacked etcd, on loopback. Like a load balancer in front, it sends clients to ready ones.</summary>
internal sealed class ControlPlanes : IAsyncDisposable
{
    // A /16 has ranges for 256 nodes.
    private const string PodRange = "--cluster-cidr=100.64.0.0/10";
    private const string SchedulerLease = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-scheduler";

    private readonly IReadOnlyList<StandaloneServer> _hosts;
    private readonly bool[] _isReady = new bool[Count];
    private readonly CertificateAuthority _authority;
    private readonly ApiTarget _target;
    private volatile bool _isLeaderKilled;

    public ControlPlanes(Programs programs)
    {
        _hosts = StandaloneServer.Prepare(Count, programs, [], etcdTls: true);
        Addresses = [.. _hosts.Select(host => new BackendAddress($"{host.Address}", ClusterConfiguration.DefaultPort))];
        AreOurs = programs.Reference is null;
        Status = new(Leader, programs);
        _authority = CertificateAuthority.Load(_hosts[0].Paths.Pki("ca"));
        _target = _hosts[0].Target with { Server = new($"https://{HostBalancer.ServerName}") };
    }

    public static int Count => 3;

    /// <summary>Its scheduler and controller manager start first, and so lead.</summary>
    public StandaloneServer Leader => _hosts[0];

    /// <summary>Each side gets the load of its own nodes.</summary>
    public bool AreOurs { get; }

    /// <summary>The first is the <see cref="Leader"/>'s.</summary>
    public IReadOnlyList<BackendAddress> Addresses { get; }

    public StatusRun Status { get; }

    public ILookup<string, ServerProcesses> Processes => _hosts.SelectMany(host => host.Processes).ToLookup(p => p.Name, p => p.Process);

    /// <summary>The API server, controller manager and scheduler of each. The first is the <see cref="Leader"/>.</summary>
    public IReadOnlyList<ServerProcesses> Hosts =>
        [
            .. from host in _hosts
            select new ServerProcesses([
                .. host.Processes.Where(p => p.Name.StartsWith("kube-", StringComparison.Ordinal)).SelectMany(p => p.Process.Ids),
            ]),
        ];

    public async Task StartAsync(CancellationToken cancel)
    {
        await Task.WhenAll(_hosts.Select(host => host.StartServersAsync(cancel)));
        Array.Fill(_isReady, true);
        await MoveEtcdLeaderAsync(cancel);
        StartClients(Leader);
        using var api = Leader.Target.Connect();
        foreach (var path in (string[])[SchedulerLease, "/api/v1/namespaces/default/serviceaccounts/default"])
            await Wait.UntilAsync(path, () => api.ExistsAsync(path, cancel), cancel);
        foreach (var standby in _hosts.Skip(1))
            StartClients(standby);
        await Status.PrepareAsync(cancel);
    }

    /// <summary>Its whole control plane is down.</summary>
    public bool IsKilled(BackendAddress server) => _isLeaderKilled && server == Addresses[0];

    public Task KillLeaderAsync()
    {
        _isReady[0] = false;
        _isLeaderKilled = true;
        return Leader.KillAsync();
    }

    public async Task ReviveLeaderAsync(CancellationToken cancel)
    {
        _isLeaderKilled = false;
        await Leader.StartServersAsync(cancel);
        _isReady[0] = true;
        StartClients(Leader);
    }

    public Task KillApiServersAsync()
    {
        Array.Fill(_isReady, false);
        return Task.WhenAll(_hosts.Select(host => host.KillApiServerAsync()));
    }

    public Task StartApiServersAsync(CancellationToken cancel) =>
        Task.WhenAll(
            _hosts.Select(
                async (host, i) =>
                {
                    await host.StartApiServerAsync(cancel);
                    _isReady[i] = true;
                }
            )
        );

    /// <returns>The path of a kubeconfig with a certificate of its own.</returns>
    public string Admit(CertificateSpec user)
    {
        var path = Leader.Paths.Kubeconfig($"{user.CommonName}.conf");
        Leader
            .Files.KubeconfigFor(user, onHost: true)
            .Ensure(path, _authority.CertificatePem, () => _authority.Issue(user, KeyAlgorithm.EcdsaP256, TimeProvider.System));
        return path;
    }

    /// <param name="kubeconfig">From <see cref="Admit"/>.</param>
    /// <param name="pingAfter">The silence after which it pings; null for never.</param>
    /// <param name="connected">Hears the number of the server for each new connection.</param>
    /// <param name="balancer">Chooses the server; null for any that is ready.</param>
    public ApiConnection Connect(
        string kubeconfig,
        TimeSpan? pingAfter = null,
        Action<int>? connected = null,
        NodeBalancer? balancer = null
    )
    {
        var target = _target with { ClientCertificate = ApiTarget.FromKubeconfig(kubeconfig, null).ClientCertificate };
        return target.Connect(handler =>
        {
            handler.ConnectCallback = (_, cancel) =>
                balancer is null ? DialAsync(connected, cancel) : balancer.DialAsync(connected, cancel);
            handler.KeepAlivePingDelay = pingAfter ?? Timeout.InfiniteTimeSpan;
            // As our clients, for both sides.
            handler.ConnectTimeout = TimeSpan.FromSeconds(25);
            // As client-go.
            handler.KeepAlivePingTimeout = TimeSpan.FromSeconds(15);
            handler.SslOptions.AllowTlsResume = false;
            handler.SslOptions.CertificateChainPolicy = OfflineTrust.Policy(target.Authorities!);
        });
    }

    public async ValueTask DisposeAsync()
    {
        _authority.Dispose();
        foreach (var host in _hosts)
            await host.DisposeAsync();
    }

    /// <summary>Otherwise chance would decide which side has an election after the death.</summary>
    private async Task MoveEtcdLeaderAsync(CancellationToken cancel)
    {
        using var wanted = Leader.ConnectToEtcd();
        var status = await wanted.Maintenance.StatusAsync(Leader.EtcdUrl, cancel);
        foreach (var host in _hosts.Skip(1))
        {
            using var etcd = host.ConnectToEtcd();
            if ((await etcd.Maintenance.StatusAsync(host.EtcdUrl, cancel)).MemberId == status.Leader)
                await etcd.Maintenance.MoveLeaderAsync(host.EtcdUrl, status.MemberId, cancel);
        }
    }

    private static void StartClients(StandaloneServer host)
    {
        host.StartLoadBalancer();
        host.StartScheduler();
        host.StartControllerManager(PodRange);
    }

    private async ValueTask<Stream> DialAsync(Action<int>? connected, CancellationToken cancel)
    {
        await Wait.UntilAsync("a ready server", () => Task.FromResult(_isReady.Contains(true)), cancel);
        var server = Enumerable.Range(0, Count).MaxBy(i => (_isReady[i], RandomNumberGenerator.GetInt32(int.MaxValue)));
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(new IPEndPoint(_hosts[server].Address, ClusterConfiguration.DefaultPort), cancel);
            connected?.Invoke(server);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
