using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Apply.Agent;
using Ballast.Apply.Operations;
using Ballast.Apply.Ssh;

namespace Ballast.Apply.Machines;

/// <summary>A host and the way to it.</summary>
/// <param name="Error">Why it cannot be used; null if it can.</param>
internal sealed record FleetHost(ClusterFileHost Entry, Machine Machine, Installation Installation, SshException? Error);

/// <summary>The machines of one run: their connections, and this build on each.</summary>
internal sealed class Fleet(Inputs inputs, IApplyProgress progress, TimeProvider time) : IAsyncDisposable
{
    /// <summary>sshd on a jump host begins to refuse above ten connections that have not logged in yet.</summary>
    private const int ConnectingAtOnce = 8;

    private readonly List<ClusterMachines> _connections = [];
    private readonly List<FleetHost> _all = [];
    private AdminKubeconfig? _kubeconfig;

    /// <summary>Those of the file, in its order.</summary>
    public IReadOnlyList<FleetHost> Hosts { get; private set; } = [];

    /// <summary>The control plane that acts for the cluster.</summary>
    public Machine? ControlPlane
    {
        get => (Machine?)Agents.Acting;
        set => Agents.Acting = value;
    }

    public HostAgents Agents => field ??= new(() => _all.Select(host => host.Machine)) { KubeconfigAsync = KubeconfigAsync };

    public IEnumerable<Machine> ControlPlanesByAddress =>
        Hosts
            .Where(host => host is { Error: null, Entry.Role: ClusterFileRole.ControlPlane })
            .OrderBy(host => host.Entry.Address.ToString(), StringComparer.Ordinal)
            .Select(host => host.Machine);

    public FleetHost this[string name] => _all.First(host => host.Machine.Name == name);

    public async Task<string> KubeconfigAsync(CancellationToken cancel) =>
        (_kubeconfig ??= await AdminKubeconfig.OpenAsync(_connections[0], time, cancel)).Path;

    /// <summary>For when the hosts have got other keys or addresses.</summary>
    public async Task ForgetKubeconfigAsync()
    {
        if (_kubeconfig is not null)
            await _kubeconfig.DisposeAsync();
        _kubeconfig = null;
    }

    public Task ConnectAsync(CancellationToken cancel) =>
        progress.RunAsync("", $"Connect to {Count(inputs.File.Hosts.Count)}", async () =>
            Hosts = await ConnectAsync(inputs.File.Hosts, cancel)
        );

    /// <summary>A host that cannot be reached is no failure yet: that is for the plan to judge.</summary>
    public async Task<IReadOnlyList<FleetHost>> ConnectAsync(IReadOnlyList<ClusterFileHost> entries, CancellationToken cancel)
    {
        var machines = await ClusterMachines.OpenAsync(inputs.File with { Hosts = entries }, path: "", inputs.Options.Ssh, cancel);
        _connections.Add(machines);
        var answers = await ClusterMachines.OnEachAsync(machines.Hosts, ClusterMachines.ConnectedAsync, cancel, ConnectingAtOnce);
        var hosts = answers.Select(HostOf).ToList();
        _all.AddRange(hosts);
        return hosts;
    }

    public static string Count(int hosts) => hosts == 1 ? "1 host" : $"{hosts} hosts";

    public async ValueTask DisposeAsync()
    {
        await ForgetKubeconfigAsync();
        await Task.WhenAll(_all.Select(DiscardAsync));
        await Task.WhenAll(_connections.Select(connection => connection.DisposeAsync().AsTask()));
    }

    private FleetHost HostOf(HostAnswer<bool> connected)
    {
        if (connected.Failure is not (null or SshException))
            throw connected.Failure;
        var machine = new Machine(connected.Host, progress.Warn);
        return new(connected.Host.Entry, machine, new(machine, inputs.Package), connected.Failure as SshException);
    }

    private async Task DiscardAsync(FleetHost host)
    {
        try
        {
            await host.Installation.DiscardAsync(CancellationToken.None);
        }
        catch (Exception failed) when (failed is IOException or ClusterException)
        {
            progress.Warn(host.Machine.Name, $"an upload is left in {Installation.Folder}: {failed.Message}");
        }
    }
}
