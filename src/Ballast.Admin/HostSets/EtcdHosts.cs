using Ballast.Admin.Configuration;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup;
using Ballast.Client;

namespace Ballast.Admin.HostSets;

/// <summary>The hosts of a set that have etcd, for operations that change its members or their data.</summary>
public abstract class EtcdHosts(IHostSet hostSet, TimeProvider time)
{
    /// <summary>Combined with the restore time to distinguish restored members from other clusters'.</summary>
    public abstract string Name { get; }

    /// <summary>Where the journal is, and the working folder.</summary>
    public abstract string Folder { get; }

    public abstract RestoreJournals Journals { get; }

    /// <summary>The hosts that have a member, or should have one.</summary>
    public IReadOnlyList<Host> Hosts => [.. Members.Select(member => member.Host)];

    public ReachedQuorum Quorum => new(hostSet, Hosts, time);

    /// <summary>The file with the CA that the hosts have.</summary>
    public string CaFile => hostSet.First.Pki("ca.crt");

    /// <summary>Where the API servers keep their objects in etcd.</summary>
    public string Prefix => ClusterEtcd.PrefixOf(hostSet.First);

    /// <summary>The path of the API servers' EncryptionConfiguration; null if they have none.</summary>
    public string? EncryptionConfig => ClusterEtcd.EncryptionConfigOf(hostSet.First);

    /// <inheritdoc cref="IHostSet.Kubeconfig"/>
    public string Kubeconfig => hostSet.Kubeconfig;

    /// <inheritdoc cref="IHostSet.Flags"/>
    public string Flags => hostSet.Flags;

    protected abstract IReadOnlyList<LocalHost> Members { get; }

    /// <summary>Those that remember etcd's state: the members and the API servers.</summary>
    protected abstract IReadOnlyList<IHost> ControlPlane { get; }

    /// <summary>Null if it is kept only in the API.</summary>
    protected abstract ClusterConfiguration? Configuration { get; }

    private string Summary => ControlPlane is [var one] ? one.Name : $"{ControlPlane.Count} hosts";

    /// <summary>Prevents other commands from changing these hosts until it is disposed.</summary>
    /// <exception cref="ClusterException">Another command holds the lock.</exception>
    public abstract IDisposable LockWhileRestoring();

    /// <summary>Waits until these hosts serve the API again.</summary>
    /// <exception cref="ClusterException">The wait timed out.</exception>
    public abstract Task ReadyAsync(ISteps steps, CancellationToken cancel);

    /// <summary>Stops every process on the hosts, so that none remembers the old state.</summary>
    /// <returns>A few words on what was stopped.</returns>
    public async Task<string> StopAsync(CancellationToken cancel)
    {
        await Task.WhenAll(ControlPlane.Select(host => host.StopServicesAsync(cancel)));
        return Summary;
    }

    /// <returns>A few words on what was started.</returns>
    public async Task<string> StartAsync(CancellationToken cancel)
    {
        foreach (var host in ControlPlane)
            await host.StartServicesAsync(cancel);
        return Summary;
    }

    /// <summary>Writes a member's manifest if it has none. Extra flags that only the API knows come with the next upgrade.</summary>
    public void EnsureManifest(Host host, IReadOnlyList<(string Name, string PeerUrl)> members) =>
        new HostFiles(Configuration ?? new(), host, time).Etcd(members);

    /// <summary>Gives a host a new member under the change lock, in place of a dead or missing one.</summary>
    /// <param name="named">The host as the user named it; null for this machine.</param>
    /// <param name="cancel">Stops it; a rerun resumes.</param>
    /// <exception cref="ClusterException">It cannot be reached, its member is healthy, or nobody has a quorum.</exception>
    public async Task ReplaceMemberAsync(string? named, ISteps steps, CancellationToken cancel)
    {
        const string Command = "ballast etcd replace";
        var host = Named(named);
        using var held = hostSet.Lock();
        // Only the lock in the API keeps commands on other machines out. Where there are none, the API need not answer.
        await (
            hostSet.IsWhole
                ? ChangeLock.HoldWhereAnsweredAsync(Kubeconfig, Command, steps, time, () => ReplaceAsync(cancel), cancel)
                : ChangeLock.HoldAsync(Kubeconfig, Command, steps, time, (_, token) => ReplaceAsync(token), cancel)
        );

        async Task<Host> ReplaceAsync(CancellationToken token)
        {
            await ReplaceMemberAsync(host, steps, token);
            if (!hostSet.IsWhole)
                await ReadyAsync(steps, token);
            return host;
        }
    }

    /// <summary>As above, for a caller that holds the locks.</summary>
    public Task ReplaceMemberAsync(Host host, ISteps steps, CancellationToken cancel) =>
        ApiFailures.TranslateAsync(async () =>
        {
            using var api = ClientFactory.Create(Kubeconfig, "ballast");
            var files = new HostFiles(Configuration ?? await ClusterObjects.ConfigurationAsync(api, cancel), host, time);
            using var etcd = await (
                hostSet.IsWhole ? hostSet.ConnectEtcdAsync(cancel) : QuorumToJoin.ConnectAsync(host, api, time, cancel)
            );
            await new MemberReplacement(etcd, host, files.Etcd, StartAsync, hostSet.IsWhole ? Flags : null, steps, time).RunAsync(cancel);
            return true;

            Task StartAsync()
            {
                // If the quorum was restored without this host, its API server still holds the old state.
                if (!hostSet.IsWhole)
                    new HostProcesses(host.Paths).Signal("kube-apiserver", ComponentSignal.Stop);
                return Members.Single(member => member.Name == host.Name).StartServicesAsync(cancel);
            }
        });

    private Host Named(string? name) =>
        Hosts.FirstOrDefault(host => host.Name == name || (name is null && !hostSet.IsWhole))
        ?? throw new ClusterException(
            name is null ? "HOST is missing: name the host whose member is dead"
                : hostSet.IsWhole
                    ? $"\"{name}\" is not a host with an etcd member: choose one of {string.Join(", ", Hosts.Select(h => h.Name))}"
                : $"this is {Hosts[0].Name}, not {name}: run the command on the machine whose member is to be replaced",
            2
        );
}
