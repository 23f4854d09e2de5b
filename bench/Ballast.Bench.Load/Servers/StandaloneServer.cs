using System.Diagnostics;
using System.Net;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Pki;
using Ballast.Admin.Setup;
using Ballast.Bench.Load.Api;
using Ballast.Bench.Load.Measuring;
using Ballast.Bench.Load.Workloads;
using Ballast.Laboratory.Clusters;

namespace Ballast.Bench.Load.Servers;

/// <summary>
/// One API server and one etcd on a loopback address of their own, with the files and flags that a control-plane host has. Disposing ends
/// them and removes their folder.
/// </summary>
internal sealed class StandaloneServer : IAsyncDisposable
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(15);

    private readonly List<ChildProcess> _children = [];
    private readonly HostPaths _paths;
    private readonly ControlPlaneManifests _manifests;
    private readonly ClusterSpec _spec;
    private readonly string _program;

    private StandaloneServer(string program)
    {
        _program = program;
        var address = FreeAddress();
        var host = new ClusterHost("bench", HostRole.ControlPlane, address.ToString(), "zone-1");
        _spec = new ClusterSpec
        {
            Name = "bench",
            ControlPlanes = 1,
            Workers = 0,
            Topology = Topology.Stacked,
            Zones = 1,
            KeyAlgorithm = KeyAlgorithm.EcdsaP256,
            Subnet = 0,
            // Nothing stands before the one server.
            ControlPlaneEndpoint = $"{address}:{ClusterConfiguration.DefaultPort}",
            Hosts = [host],
        };
        _paths = new HostPaths(Directory.CreateTempSubdirectory("ballast-bench-").FullName);
        _manifests = new ControlPlaneManifests(_paths, host.Name, address, BallastVersion.Text);
        var files = new HostFiles(_spec.Configuration, new(host.Name, address, _paths), TimeProvider.System);
        files.Pki.EnsureShared();
        foreach (var certificate in ControlPlanePki.OfApiServer.Concat(["etcd/server", "etcd/peer", "etcd/healthcheck-client"]))
            files.Certificate(certificate);
        files.Pki.EnsureEtcdClient();
        WriteKubeconfigs(files);
    }

    /// <summary>No load balancer runs on this host: each goes to the one server there is.</summary>
    private void WriteKubeconfigs(HostFiles files)
    {
        using var ca = files.Pki.ClusterCa();
        foreach (var (file, user) in HostFiles.ControlPlaneUsers)
            files
                .KubeconfigFor(user, onHost: false)
                .Ensure(_paths.Kubeconfig(file), ca.CertificatePem, () => ca.Issue(user, _spec.KeyAlgorithm, TimeProvider.System));
    }

    /// <summary>From the start of the API server's process until it is ready, on an empty etcd.</summary>
    public Figures StartFigures { get; private set; } = new();

    /// <summary>From the start of etcd's process until the API server is ready.</summary>
    public TimeSpan TimeToReady { get; private set; }

    /// <summary>Of a cluster administrator.</summary>
    public string Kubeconfig => _paths.Kubeconfig("super-admin.conf");

    /// <param name="program">The <c>ballast</c> program.</param>
    /// <param name="kubeApiServer">The API server to measure instead of the program's own; null for that.</param>
    /// <param name="flags">More flags for the API server.</param>
    /// <param name="etcdTls">Whether etcd is reached over TLS, as on a real host.</param>
    /// <param name="cancel">Cancels the wait; what was started is ended too.</param>
    public static async Task<StandaloneServer> StartAsync(
        string program,
        string? kubeApiServer,
        string[] flags,
        bool etcdTls,
        CancellationToken cancel
    )
    {
        var server = new StandaloneServer(program);
        try
        {
            await server.StartServersAsync(kubeApiServer, flags, etcdTls, cancel);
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

    public void StartControllerManager(params string[] flags)
    {
        var pod = _manifests.KubeControllerManager(
            _spec.Name,
            ClusterConfiguration.DefaultServiceSubnet,
            ClusterConfiguration.DefaultPodSubnet
        );
        Start(_program, With(pod, flags));
    }

    /// <summary>It serves with the API server's certificate, so that the same kubeconfig reaches its metrics.</summary>
    public void StartScheduler(params string[] flags) =>
        Start(
            _program,
            [
                .. With(_manifests.KubeScheduler(), flags),
                $"--tls-cert-file={_paths.Pki("apiserver.crt")}",
                $"--tls-private-key-file={_paths.Pki("apiserver.key")}",
            ]
        );

    public async ValueTask DisposeAsync()
    {
        foreach (var child in Enumerable.Reverse(_children))
            await child.StopAsync(StopTimeout);
        Directory.Delete(_paths.Root, recursive: true);
    }

    private async Task StartServersAsync(string? kubeApiServer, string[] flags, bool etcdTls, CancellationToken cancel)
    {
        var etcd = _manifests.Etcd([.. _spec.EtcdHosts.Select(h => (h.Name, $"https://{h.Address}:2380"))]);
        var address = _spec.ControlPlaneHosts.First().Address;
        var etcdUrl = $"{(etcdTls ? "https" : "http")}://{address}:2379";
        var begun = Stopwatch.GetTimestamp();
        Start("etcd", With(etcd, [$"--listen-client-urls={etcdUrl}", $"--advertise-client-urls={etcdUrl}"]));
        using (var plain = new HttpClient())
            await UntilAsync(
                "etcd",
                async () => (await plain.GetAsync(new Uri($"http://{address}:2381/health"), cancel)).IsSuccessStatusCode,
                cancel
            );

        var started = Stopwatch.GetTimestamp();
        Start(kubeApiServer ?? _program, With(_manifests.KubeApiServer([etcdUrl], ClusterConfiguration.DefaultServiceSubnet), flags));
        using var api = ApiTarget.FromKubeconfig(Kubeconfig, null).Connect();
        await UntilAsync("kube-apiserver", async () => await api.GetAsync("/readyz", cancel) > 0, cancel);
        TimeToReady = Stopwatch.GetElapsedTime(begun);
        StartFigures = new()
        {
            Seconds = Stopwatch.GetElapsedTime(started).TotalSeconds,
            CpuMilliseconds = new ServerProcesses([_children[^1].Id]).Cpu?.TotalMilliseconds,
        };
    }

    /// <param name="program">
    /// A file. The program of this project takes the component's name as its first argument; others are that component.
    /// </param>
    /// <param name="command">As a static pod has it: the component's name, then its flags.</param>
    private void Start(string program, IReadOnlyList<string> command) =>
        _children.Add(
            ChildProcess.Start(program, program == _program ? command : command.Skip(1), Path.Combine(_paths.Logs, command[0] + ".log"))
        );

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
            await Task.Delay(5, cancel);
        }
    }

    /// <summary>A loopback address on which nobody has the ports of a control plane.</summary>
    private static IPAddress FreeAddress()
    {
        for (var last = 1; last < 255; last++)
        {
            IPAddress address = new([127, 0, 251, (byte)last]);
            if (new[] { 2379, 2380, 2381, 6443, 10257, 10259 }.All(port => ListeningPort.IsFree(address, port)))
                return address;
        }
        throw new WorkloadException("every address from 127.0.251.1 to 127.0.251.254 is in use");
    }
}
