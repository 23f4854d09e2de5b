using System.Collections.Concurrent;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Apply.Ssh;

namespace Ballast.Apply.Machines;

/// <summary>A host and the way to it.</summary>
/// <param name="Error">Why it cannot be used; null if it can.</param>
internal sealed record FleetHost(ClusterFileHost Entry, Machine Machine, Installation Installation, SshException? Error);

/// <summary>The connections to all hosts.</summary>
internal sealed class Fleet(Inputs inputs, IApplyProgress progress) : IAsyncDisposable
{
    /// <summary>sshd on a jump host begins to refuse above ten connections that have not logged in yet.</summary>
    private const int ConnectingAtOnce = 8;

    private readonly ConcurrentBag<SshHost> _connections = [];
    private readonly ConcurrentBag<FleetHost> _all = [];

    /// <summary>Those of the file, in its order.</summary>
    public IReadOnlyList<FleetHost> Hosts { get; private set; } = [];

    /// <summary>The control plane that acts for the cluster.</summary>
    public Machine? ControlPlane { get; set; }

    public IEnumerable<Machine> ControlPlanesByAddress =>
        Hosts
            .Where(host => host is { Error: null, Entry.Role: ClusterFileRole.ControlPlane })
            .OrderBy(host => host.Entry.Address.ToString(), StringComparer.Ordinal)
            .Select(host => host.Machine);

    public FleetHost this[string name] => Hosts.Concat(_all).First(host => host.Machine.Name == name);

    public Task ConnectAsync(CancellationToken cancel) =>
        progress.RunAsync("", $"Connect to {Count(inputs.File.Hosts.Count)}", async () =>
            Hosts = await ConnectAsync(inputs.File.Hosts, cancel)
        );

    /// <summary>A host that cannot be reached is no failure yet: that is for the plan to judge.</summary>
    public async Task<IReadOnlyList<FleetHost>> ConnectAsync(IReadOnlyList<ClusterFileHost> entries, CancellationToken cancel)
    {
        var hosts = new FleetHost[entries.Count];
        await Parallel.ForAsync(
            0,
            entries.Count,
            new ParallelOptions { MaxDegreeOfParallelism = ConnectingAtOnce, CancellationToken = cancel },
            async (i, token) => _all.Add(hosts[i] = await ConnectAsync(entries[i], token))
        );
        return hosts;
    }

    public static string Count(int hosts) => hosts == 1 ? "1 host" : $"{hosts} hosts";

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_all.Select(DiscardAsync));
        await Task.WhenAll(_connections.Select(connection => connection.DisposeAsync().AsTask()));
    }

    private async Task<FleetHost> ConnectAsync(ClusterFileHost entry, CancellationToken cancel)
    {
        var ssh = await SshHost.CreateAsync(entry, inputs.Options.Ssh, cancel);
        _connections.Add(ssh);
        SshException? error = null;
        try
        {
            await ssh.ConnectAsync(cancel);
        }
        catch (SshException failed)
        {
            error = failed;
        }
        var machine = new Machine(ssh, progress.Warn);
        return new(entry, machine, new(machine, inputs.Package), error);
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
