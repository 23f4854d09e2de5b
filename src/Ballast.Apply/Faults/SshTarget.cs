using System.Net;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Admin.Status;
using Ballast.Apply.Machines;
using Ballast.Apply.Operations;
using Ballast.ComponentBase.Linux;
using Ballast.Drills.Targets;
using Ballast.Etcd;

namespace Ballast.Apply.Faults;

/// <summary>The machines of a cluster's file as a drill's target. The workload runs here; the rest goes over SSH.</summary>
public sealed class SshTarget : IDrillTarget, IAsyncDisposable
{
    private readonly ClusterMachines _machines;
    private readonly AdminKubeconfig _kubeconfig;
    private readonly Dictionary<string, Machine> _hosts = [];
    private readonly SshFaultInjector _faults;
    private readonly ISteps _steps;
    private readonly TimeProvider _time;
    private IReadOnlyList<Uri> _members = [];

    private SshTarget(ClusterMachines machines, AdminKubeconfig kubeconfig, ISteps steps, TimeProvider time)
    {
        _machines = machines;
        _kubeconfig = kubeconfig;
        _faults = new(_hosts, steps, time);
        _steps = steps;
        _time = time;
    }

    public string Flags => _machines.Flags;

    public IReadOnlyList<string> Hosts => [.. _hosts.Keys];

    public IFaultInjector Faults => _faults;

    public IHostSet? Local => null;

    public IReadOnlyList<string> Balancers => [];

    public bool? BalancersAreBuiltin => null;

    public string CaFile => CopyOf("ca.crt");

    /// <exception cref="ClusterException">A host or the endpoint cannot be reached, or another drill is running.</exception>
    public static async Task<SshTarget> OpenAsync(ClusterMachines machines, ISteps steps, TimeProvider time, CancellationToken cancel)
    {
        if ((await ClusterMachines.ConnectAsync(machines.Hosts, cancel)).Values.FirstOrDefault() is { } dead)
            throw new ClusterException($"a drill needs a healthy cluster, but {dead}") { Hint = $"ballast status{machines.Flags}" };
        var target = new SshTarget(machines, await AdminKubeconfig.OpenAsync(machines, time, cancel), steps, time);
        try
        {
            await target.PrepareAsync(cancel);
            return target;
        }
        catch
        {
            await target.DisposeAsync();
            throw;
        }
    }

    public async Task<ClusterStatus> StatusAsync(CancellationToken cancel) =>
        await new MachineStatus(_machines).ReadAsync(cancel) with
        {
            Kubeconfig = _kubeconfig.Path,
        };

    /// <summary>Each member is reached through its own host, so that a fault elsewhere does not hide it.</summary>
    public Task<EtcdClient> ConnectEtcdAsync(CancellationToken cancel) =>
        Task.FromResult(
            new EtcdClient(
                new(_members)
                {
                    Tls = new(CopyOf("etcd/ca.crt"), CopyOf("apiserver-etcd-client.crt"), CopyOf("apiserver-etcd-client.key")),
                    Dial = (member, token) =>
                        (HostAt(member.IdnHost) ?? _machines.ControlPlanes[0]).DialAsync($"{member.Host}:{member.Port}", token),
                },
                _time
            )
        );

    public Task<IReadOnlyDictionary<string, string>?> BackendsAsync(string balancer, CancellationToken cancel) =>
        Task.FromResult<IReadOnlyDictionary<string, string>?>(null);

    public async Task<IReadOnlyList<int>> ProcessesAsync(string host, string component, CancellationToken cancel) =>
        (await SshFaultInjector.AskAsync(_hosts[host], new(FaultAction.ListProcesses) { Component = component }, cancel)).Processes;

    public async Task<HostUsage> UsageAsync(string host, CancellationToken cancel) =>
        (await SshFaultInjector.AskAsync(_hosts[host], new(FaultAction.MeasureUsage), cancel)).Usage!;

    public async Task<bool> SignalAsync(string host, string component, ComponentSignal signal) =>
        (await _faults.InjectAsync(host, new(FaultAction.Signal) { Component = component, Signal = signal })).Done;

    public async Task<string?> LoadImageAsync(CancellationToken cancel)
    {
        var answers = await ClusterMachines.OnEachAsync(
            [.. _machines.Hosts.Where(host => host.Entry.Role == ClusterFileRole.Worker)],
            (host, token) => SshFaultInjector.AskAsync(host, new(FaultAction.LoadImage), token),
            cancel
        );
        if (answers.FirstOrDefault(answer => answer.Failure is not null) is { } failed)
            _steps.Warn($"the application's image cannot be made: {failed.Failure!.Message}");
        return answers.Count > 0 && answers.All(answer => answer.Value is { Done: true }) ? DrillImage.Name : null;
    }

    public Task<string?> LoadDatabaseImageAsync(IReadOnlyList<string> hosts, CancellationToken cancel) => Task.FromResult<string?>(null);

    public Task UpdateMonitoringAsync(ISteps steps, CancellationToken cancel) => Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _faults.DisposeAsync();
        await _kubeconfig.DisposeAsync();
    }

    private async Task PrepareAsync(CancellationToken cancel)
    {
        if (_kubeconfig.IsTunneled)
            throw new ClusterException($"a drill measures what clients see, but {_kubeconfig.Endpoint} does not answer on this machine")
            {
                Hint = "run it where the endpoint and the workers' node ports can be reached, such as on the jump host",
            };
        var status = await StatusAsync(cancel);
        _members = [.. status.Etcd.Select(member => new Uri(member.Endpoint))];
        foreach (
            var (name, address) in status
                .Hosts.Select(h => (h.Name, h.Address))
                .Concat(status.Etcd.Zip(_members, (m, url) => (m.Name, url.IdnHost)))
        )
        {
            if (HostAt(address) is { } host)
                _hosts.TryAdd(name, host);
        }
        var first = _machines.ControlPlanes[0];
        foreach (var name in new[] { "ca.crt", "etcd/ca.crt", "apiserver-etcd-client.crt", "apiserver-etcd-client.key" })
        {
            using var content = new MemoryStream(
                await first.ReadFileAsync(first.Paths.Pki(name), cancel)
                    ?? throw new ClusterException($"{first.Name} has no {first.Paths.Pki(name)}")
            );
            AtomicFile.Write(CopyOf(name), content, AtomicFile.Secret);
        }
        await InstallFaultToolsAsync(cancel);
        await _faults.BeginAsync(_machines.ControlPlanes, cancel);
    }

    /// <summary>Nodes have them for kube-proxy.</summary>
    private async Task InstallFaultToolsAsync(CancellationToken cancel)
    {
        foreach (var host in _machines.Hosts.Where(host => host.Entry.Role is ClusterFileRole.Witness or ClusterFileRole.Etcd))
        {
            var reply = await host.Ballast.RunAsync(["install-packages", "nftables", "iproute2"], cancel);
            if (reply.ExitCode != 0)
                _steps.Warn($"{host.Name} cannot be cut off or switched off: {reply.Error?.Text ?? reply.Crash}");
        }
    }

    private Machine? HostAt(string address) =>
        IPAddress.TryParse(address, out var parsed) ? _machines.Hosts.FirstOrDefault(host => host.Entry.Address.Equals(parsed)) : null;

    /// <summary>Beside the kubeconfig, with which it is deleted.</summary>
    private string CopyOf(string name) => Path.Combine(Path.GetDirectoryName(_kubeconfig.Path)!, name);
}
