using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Apply.Ssh;

namespace Ballast.Apply.Operations;

/// <summary>The machines of a cluster's file. Each is connected when it is first used; disposing ends all connections.</summary>
public sealed class ClusterMachines : IAsyncDisposable
{
    /// <summary>A jump host's sshd begins to drop connections when ten are logging in.</summary>
    private const int AtOnce = 10;

    /// <summary>A caller that keeps the connections does not dispose of this.</summary>
    internal ClusterMachines(ClusterFile file, IReadOnlyList<SshHost> hosts) => (File, Hosts) = (file, hosts);

    public ClusterFile File { get; }

    /// <summary>In the file's order.</summary>
    public IReadOnlyList<SshHost> Hosts { get; }

    public IReadOnlyList<SshHost> ControlPlanes => [.. Hosts.Where(host => host.Entry.Role == ClusterFileRole.ControlPlane)];

    /// <summary>The options that a follow-up command needs to select the same machines, with a leading space.</summary>
    public string Flags { get; private init; } = "";

    /// <param name="path">Where the file is, for hints.</param>
    /// <exception cref="ClusterException">There is no ssh, or its settings are wrong.</exception>
    public static async Task<ClusterMachines> OpenAsync(ClusterFile file, string path, SshOptions options, CancellationToken cancel)
    {
        List<SshHost> hosts = [];
        foreach (var entry in file.Hosts)
            hosts.Add(await SshHost.CreateAsync(entry, options, cancel));
        return new(file, hosts) { Flags = $" -f {ShellWords.Quote(path)}" };
    }

    /// <summary>Does something on several hosts at once. One that fails does not keep the others from it.</summary>
    /// <returns>In the order of the hosts.</returns>
    public static async Task<IReadOnlyList<HostAnswer<T>>> OnEachAsync<T>(
        IReadOnlyList<SshHost> hosts,
        Func<SshHost, CancellationToken, Task<T>> work,
        CancellationToken cancel,
        int atOnce = AtOnce
    )
    {
        var answers = new HostAnswer<T>[hosts.Count];
        await Parallel.ForAsync(
            0,
            hosts.Count,
            new ParallelOptions { MaxDegreeOfParallelism = atOnce, CancellationToken = cancel },
            async (i, token) => answers[i] = await HostAnswer.OfAsync(hosts[i], work, token)
        );
        return answers;
    }

    /// <summary>Connects before something is changed.</summary>
    /// <returns>Why each host that is dead does not answer.</returns>
    /// <exception cref="ClusterException">A host is alive, but cannot be used: its key is unknown, say. All of them are named.</exception>
    public static async Task<IReadOnlyDictionary<SshHost, string>> ConnectAsync(IReadOnlyList<SshHost> hosts, CancellationToken cancel)
    {
        var failed = (await OnEachAsync(hosts, ConnectedAsync, cancel)).Where(answer => answer.Failure is not null).ToList();
        var refused = failed.Where(answer => !answer.IsUnreachable).ToList();
        return refused.Count == 0
            ? failed.ToDictionary(answer => answer.Host, answer => answer.Failure!.Message)
            : throw HostAnswer.Failure("not every host can be used, and nothing was touched", refused);
    }

    /// <summary>The answer of the control plane that gives one first, so that a dead one costs no time. Only for questions.</summary>
    /// <exception cref="ClusterException">None gives one.</exception>
    public async Task<(SshHost Host, T Value)> AskAnyControlPlaneAsync<T>(
        Func<SshHost, CancellationToken, Task<T>> ask,
        CancellationToken cancel
    )
    {
        using var others = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var asked = ControlPlanes.Select(host => HostAnswer.OfAsync(host, ask, others.Token)).ToList();
        try
        {
            await foreach (var done in Task.WhenEach(asked))
            {
                if (await done is { Failure: null } answer)
                    return (answer.Host, answer.Value!);
            }
            throw HostAnswer.Failure("no control plane answers", await Task.WhenAll(asked));
        }
        finally
        {
            await others.CancelAsync();
            await ((Task)Task.WhenAll(asked)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Any control plane that is alive and set up.</summary>
    /// <exception cref="ClusterException">There is none.</exception>
    public async Task<SshHost> AnyControlPlaneAsync(CancellationToken cancel) => (await AdminConfAsync(cancel)).Host;

    /// <summary>The content of <c>admin.conf</c>, and the control plane that it is from.</summary>
    /// <exception cref="ClusterException">No control plane has one.</exception>
    public Task<(SshHost Host, byte[] Value)> AdminConfAsync(CancellationToken cancel) =>
        AskAnyControlPlaneAsync(
            async (host, token) =>
                await host.ReadFileAsync(host.Paths.Kubeconfig("admin.conf"), token)
                ?? throw new ClusterException($"{host.Name} is not set up") { Hint = $"ballast apply{Flags}" },
            cancel
        );

    /// <summary>The host that a user means by a name, an address, or its name for SSH. Null if there is none.</summary>
    public async Task<SshHost?> FindAsync(string name, CancellationToken cancel)
    {
        if (Hosts.FirstOrDefault(IsMeant) is { } known)
            return known;
        // The others are called as their machines are.
        await OnEachAsync([.. Hosts.Where(host => host.Entry.Name is null)], ConnectedAsync, cancel);
        return Hosts.FirstOrDefault(IsMeant);

        bool IsMeant(SshHost host) => name == host.Name || name == host.Entry.Address.ToString() || name == host.Entry.Ssh.Host;
    }

    /// <exception cref="ClusterException">There is no such host.</exception>
    public async Task<SshHost> NamedAsync(string name, CancellationToken cancel) =>
        await FindAsync(name, cancel) ?? throw new ClusterException($"the file has no host \"{name}\": it has {Names(Hosts)}", 2);

    public static string Names(IEnumerable<SshHost> hosts) => string.Join(", ", hosts.Select(host => host.Name));

    public async ValueTask DisposeAsync() => await Task.WhenAll(Hosts.Select(host => host.DisposeAsync().AsTask()));

    internal static async Task<bool> ConnectedAsync(SshHost host, CancellationToken cancel)
    {
        await host.ConnectAsync(cancel);
        return true;
    }
}
