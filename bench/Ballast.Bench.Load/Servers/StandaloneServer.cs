using System.Diagnostics;
using System.Net;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Manifests;
using Ballast.Admin.Pki;
using Ballast.Admin.Setup;
using Ballast.Bench.Load.Api;
using Ballast.Bench.Load.Measuring;
using Ballast.Bench.Load.Workloads;
using Ballast.Etcd;
using Ballast.Laboratory.Clusters;

namespace Ballast.Bench.Load.Servers;

/// <summary>
/// One API server and one etcd on a loopback address of their own, with the files and flags that a control-plane host has. Disposing ends
/// them and removes their folder.
/// </summary>
internal sealed class StandaloneServer : IAsyncDisposable
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(3);
    private static readonly int[] Ports = [2379, 2380, 2381, 6443, HostBalancer.Port, 10257, 10259];

    private readonly List<ChildProcess> _children = [];
    private readonly HostPaths _paths;
    private readonly ControlPlaneManifests _manifests;
    private readonly ClusterSpec _spec;
    private readonly string[] _flags;

    private StandaloneServer(Programs programs, string[] flags, bool etcdTls, ClusterSpec spec, ClusterHost host, StandaloneServer? first)
    {
        (Programs, _flags, _spec) = (programs, flags, spec);
        Address = IPAddress.Parse(host.Address);
        EtcdUrl = new($"{(etcdTls ? "https" : "http")}://{Address}:2379");
        _paths = new HostPaths(Directory.CreateTempSubdirectory("ballast-bench-").FullName);
        _manifests = new ControlPlaneManifests(_paths, host.Name, Address, BallastVersion.Text);
        var files = new HostFiles(_spec.Configuration, new(host.Name, Address, _paths), TimeProvider.System);
        if (first is null)
            files.Pki.EnsureShared();
        else
            files.Pki.CopyShared(first._paths);
        foreach (var certificate in ControlPlanePki.OfApiServer.Concat(["etcd/server", "etcd/peer", "etcd/healthcheck-client"]))
            files.Certificate(certificate);
        files.Pki.EnsureEtcdClient();
        WriteKubeconfigs(files);
        Files = files;
    }

    /// <summary>Writes the files of a cluster's control planes, and starts nothing.</summary>
    public static IReadOnlyList<StandaloneServer> Prepare(int count, Programs programs, string[] flags, bool etcdTls)
    {
        var addresses = FreeAddresses(count);
        var spec = new ClusterSpec
        {
            Name = "bench",
            ControlPlanes = count,
            Workers = 0,
            Topology = Topology.Stacked,
            Zones = 1,
            KeyAlgorithm = KeyAlgorithm.EcdsaP256,
            Subnet = 0,
            // Nothing stands in front.
            ControlPlaneEndpoint = $"{addresses[0]}:{ClusterConfiguration.DefaultPort}",
            Hosts = [.. addresses.Select((address, i) => new ClusterHost($"bench-{i}", HostRole.ControlPlane, $"{address}", "zone-1"))],
        };
        List<StandaloneServer> servers = [];
        foreach (var host in spec.Hosts)
            servers.Add(new(programs, flags, etcdTls, spec, host, servers.FirstOrDefault()));
        return servers;
    }

    /// <summary>A host's components need its load balancer only where there are several servers.</summary>
    private void WriteKubeconfigs(HostFiles files)
    {
        using var ca = files.Pki.ClusterCa();
        foreach (var (file, user) in HostFiles.ControlPlaneUsers)
            files
                .KubeconfigFor(user, onHost: _spec.ControlPlanes > 1)
                .Ensure(_paths.Kubeconfig(file), ca.CertificatePem, () => ca.Issue(user, _spec.KeyAlgorithm, TimeProvider.System));
    }

    public IPAddress Address { get; }

    /// <summary>Whose components it starts.</summary>
    public Programs Programs { get; set; }

    public HostPaths Paths => _paths;

    public HostFiles Files { get; }

    public ClusterConfiguration Configuration => _spec.Configuration;

    /// <summary>From the start of the API server's process until it is ready, on an empty etcd.</summary>
    public Figures StartFigures { get; private set; } = new();

    /// <summary>From the start of etcd's process until the API server is ready.</summary>
    public TimeSpan TimeToReady { get; private set; }

    /// <summary>Of a cluster administrator.</summary>
    public string Kubeconfig => _paths.Kubeconfig("super-admin.conf");

    public ApiTarget Target => ApiTarget.FromKubeconfig(Kubeconfig, $"https://{Address}:{ClusterConfiguration.DefaultPort}");

    public Uri EtcdUrl { get; }

    public EtcdClient ConnectToEtcd()
    {
        var client = _paths.Pki(ControlPlanePki.EtcdClient);
        var options = new EtcdOptions([EtcdUrl])
        {
            Tls = EtcdUrl.Scheme == Uri.UriSchemeHttps ? new(_paths.Pki("etcd/ca.crt"), $"{client}.crt", $"{client}.key") : null,
            // An etcd that is written as fast as it can be is slower to answer than a server would accept.
            WriteTimeout = TimeSpan.FromMinutes(1),
        };
        return new(options, TimeProvider.System);
    }

    /// <param name="programs">Whose components it runs.</param>
    /// <param name="flags">More flags for the API server.</param>
    /// <param name="etcdTls">Whether etcd is reached over TLS, as on a real host.</param>
    /// <param name="cancel">Cancels the wait; what was started is ended too.</param>
    public static async Task<StandaloneServer> StartAsync(Programs programs, string[] flags, bool etcdTls, CancellationToken cancel)
    {
        var server = Prepare(1, programs, flags, etcdTls)[0];
        try
        {
            await server.StartServersAsync(cancel);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>The processes, by the names of their components.</summary>
    public IEnumerable<(string Name, ServerProcesses Process)> Processes => _children.Select(c => (c.Name, new ServerProcesses([c.Id])));

    public Bench Bench(BenchOptions options) => Bench(Target, options);

    private Bench Bench(ApiTarget target, BenchOptions options) =>
        new(target, Processes.Single(p => p.Name == "kube-apiserver").Process, options) { IsThrowaway = true };

    /// <summary>Returns when it is ready.</summary>
    public async Task StartApiServerAsync(CancellationToken cancel, params string[] flags)
    {
        string[] members = [.. _spec.EtcdHosts.Select(host => $"{EtcdUrl.Scheme}://{host.Address}:2379")];
        Start(With(_manifests.KubeApiServer(members, ClusterConfiguration.DefaultServiceSubnet), [.. _flags, .. flags]));
        using var api = Target.Connect();
        await UntilAsync("kube-apiserver", async () => await api.GetAsync("/readyz", cancel) > 0, cancel);
    }

    public Task KillApiServerAsync()
    {
        var server = _children.Single(c => c.Name == "kube-apiserver");
        _children.Remove(server);
        return server.KillAsync();
    }

    /// <summary>As a user whom RBAC and flow control apply to. Both pass over the group of <see cref="Kubeconfig"/>.</summary>
    public async Task<Bench> BenchAsUserAsync(BenchOptions options, CancellationToken cancel)
    {
        const string Binding = """
            {"metadata": {"name": "bench"}, "roleRef": {"kind": "ClusterRole", "name": "cluster-admin"},
             "subjects": [{"kind": "Group", "name": "kubeadm:cluster-admins"}]}
            """;
        using var administrator = Target.Connect();
        await administrator.EnsureAsync("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", Binding, cancel);
        var user = ApiTarget.FromKubeconfig(_paths.Kubeconfig("admin.conf"), null);
        using var api = user.Connect();
        await UntilAsync("kube-apiserver", async () => await api.GetAsync("/api/v1/namespaces", cancel) > 0, cancel);
        return Bench(user, options);
    }

    public void StartControllerManager(params string[] flags)
    {
        var pod = _manifests.KubeControllerManager(
            _spec.Name,
            ClusterConfiguration.DefaultServiceSubnet,
            ClusterConfiguration.DefaultPodSubnet
        );
        Start(With(pod, flags));
    }

    /// <summary>It serves with the API server's certificate, so that the same kubeconfig reaches its metrics.</summary>
    public void StartScheduler(params string[] flags) =>
        Start([
            .. With(_manifests.KubeScheduler(), flags),
            $"--tls-cert-file={_paths.Pki("apiserver.crt")}",
            $"--tls-private-key-file={_paths.Pki("apiserver.key")}",
        ]);

    /// <summary>Upstream has none, so its components get ours.</summary>
    /// <param name="isAlone">It leads only to this host's server.</param>
    public void StartLoadBalancer(bool isAlone = false) =>
        Start([
            HostBalancer.Component,
            $"--bind-address={Address}",
            $"--secure-port={HostBalancer.Port}",
            $"--backends={string.Join(',', _spec.Hosts.Where(host => !isAlone || host.Address == $"{Address}").Select(host => $"{host.Address}:{ClusterConfiguration.DefaultPort}"))}",
            $"--certificate-authority={_paths.Pki("ca.crt")}",
            "--health-check-interval=2s",
        ]);

    public int ProcessIdOf(string component) => _children.Single(child => child.Name == component).Id;

    /// <summary>One that has exited is forgotten, and can be started again.</summary>
    public async Task<bool> RunsAsync(string component)
    {
        var child = _children.Find(child => child.Name == component);
        if (child is not { HasExited: true })
            return child is not null;
        _children.Remove(child);
        await child.KillAsync();
        return false;
    }

    /// <summary>Ends all its processes at once, and keeps their files.</summary>
    public async Task KillAsync()
    {
        await Task.WhenAll(_children.ConvertAll(child => child.KillAsync()));
        _children.Clear();
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        Directory.Delete(_paths.Root, recursive: true);
    }

    /// <summary>Starts etcd and the API server. Returns when both are ready, which takes a quorum.</summary>
    public async Task StartServersAsync(CancellationToken cancel)
    {
        var begun = Stopwatch.GetTimestamp();
        await StartEtcdAsync(cancel);
        var started = Stopwatch.GetTimestamp();
        await StartApiServerAsync(cancel);
        TimeToReady = Stopwatch.GetElapsedTime(begun);
        StartFigures = new()
        {
            Seconds = Stopwatch.GetElapsedTime(started).TotalSeconds,
            CpuMilliseconds = new ServerProcesses([_children[^1].Id]).Cpu?.TotalMilliseconds,
        };
    }

    /// <summary>Returns when it is healthy, which takes a quorum.</summary>
    public async Task StartEtcdAsync(CancellationToken cancel)
    {
        var etcd = _manifests.Etcd([.. _spec.EtcdHosts.Select(h => (h.Name, $"https://{h.Address}:2380"))]);
        var etcdUrl = EtcdUrl.OriginalString;
        Start(With(etcd, [$"--listen-client-urls={etcdUrl}", $"--advertise-client-urls={etcdUrl}"]));
        using (var plain = new HttpClient())
            await UntilAsync(
                "etcd",
                async () => (await plain.GetAsync(new Uri($"http://{Address}:2381/health"), cancel)).IsSuccessStatusCode,
                cancel
            );
    }

    /// <param name="command">As a static pod has it: the component's name, then its flags. Our one program takes both.</param>
    private void Start(IReadOnlyList<string> command)
    {
        var own = command[0] == "etcd" ? "etcd" : Programs.UpstreamOf(command[0]);
        var log = Path.Combine(_paths.Logs, command[0] + ".log");
        _children.Add(ChildProcess.Start(own ?? Programs.Ballast, own is null ? command : command.Skip(1), log));
    }

    /// <summary>The pod's command, with flags that replace those of the same name.</summary>
    private static string[] With(StaticPod pod, string[] flags) =>
        [.. pod.Command.Where(own => !flags.Any(flag => flag.Split('=')[0] == own.Split('=')[0])), .. flags];

    private async Task UntilAsync(string component, Func<Task<bool>> isReady, CancellationToken cancel)
    {
        var started = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                if (await isReady())
                    return;
            }
            catch (Exception notYet) when (notYet is HttpRequestException or ApiException or { InnerException: TimeoutException })
            {
                // It is starting. Upstream listens long before it answers a handshake.
            }
            if (_children[^1].HasExited || Stopwatch.GetElapsedTime(started) > StartTimeout)
                throw new WorkloadException($"{component} did not become ready; its log ends:\n{_children[^1].LogTail()}");
            await Task.Delay(TimeSpan.FromMilliseconds(5) + Stopwatch.GetElapsedTime(started) / 100, cancel);
        }
    }

    /// <summary>Loopback addresses on which nobody has the ports of a control plane.</summary>
    private static List<IPAddress> FreeAddresses(int count)
    {
        // Two runs that start at the same moment must not both find the same ones free.
        var free = Enumerable
            .Range(Environment.ProcessId * count, 254)
            .Select(i => new IPAddress([127, 0, 251, (byte)(1 + i % 254)]))
            .Where(address => Ports.All(port => ListeningPort.IsFree(address, port)))
            .Take(count)
            .ToList();
        return free.Count == count ? free : throw new WorkloadException("too few addresses from 127.0.251.1 to 127.0.251.254 are free");
    }
}
