using Ballast.Admin.Configuration;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup;
using Ballast.Client;
using Ballast.Etcd;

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

    public virtual ApiServerNeeds ApiServers => ApiServerNeeds.Of(hostSet.First);

    /// <summary>Without an API, whoever has started the operation sees to the change lock and the control planes.</summary>
    public virtual bool KnowsApi => true;

    /// <inheritdoc cref="IHostSet.Kubeconfig"/>
    public string Kubeconfig => hostSet.Kubeconfig;

    /// <inheritdoc cref="IHostSet.First"/>
    public HostPaths First => hostSet.First;

    /// <inheritdoc cref="IHostSet.Flags"/>
    public string Flags => hostSet.Flags;

    protected abstract IReadOnlyList<LocalHost> Members { get; }

    /// <summary>Those that remember etcd's state: the members and the API servers.</summary>
    protected abstract IReadOnlyList<IHost> ControlPlane { get; }

    /// <summary>Null if it is kept only in the API.</summary>
    protected abstract ClusterConfiguration? Configuration { get; }

    /// <summary>What selects these hosts in <c>ballast component</c>; null if that command cannot reach them.</summary>
    protected virtual string? ComponentFlags => null;

    private string Summary => ControlPlane is [var one] ? one.Name : $"{ControlPlane.Count} hosts";

    /// <summary>Prevents other commands from changing these hosts until it is disposed.</summary>
    /// <exception cref="ClusterException">Another command holds the lock.</exception>
    public abstract IDisposable LockWhileRestoring();

    /// <summary>Runs a restore under the change lock, if the API answers.</summary>
    public Task<T> WithChangeLockAsync<T>(string command, ISteps steps, Func<Task<T>> work, CancellationToken cancel) =>
        KnowsApi ? ChangeLock.HoldWhereAnsweredAsync(Kubeconfig, command, steps, time, work, cancel) : work();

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
        var host = Named(named);
        using var held = hostSet.Lock();
        await ReplaceUnderChangeLockAsync(host, "ballast etcd replace", steps, cancel);
    }

    /// <summary>As above, for a caller that holds the locks.</summary>
    public Task<bool> ReplaceMemberAsync(Host host, ISteps steps, CancellationToken cancel) =>
        ApiFailures.TranslateAsync(async () =>
        {
            var files = new HostFiles(Configuration ?? await StoredConfigurationAsync(cancel), host, time);
            using var etcd = await ConnectToJoinAsync(cancel);
            await new MemberReplacement(etcd, host, files.Etcd, () => StartMemberAsync(host, cancel), ComponentFlags, steps, time).RunAsync(
                cancel
            );
            return true;
        });

    /// <summary>The members out of reach, which a restore removes from the quorum.</summary>
    public virtual Task<IReadOnlyList<MemberStatus>> ElsewhereAsync(CancellationToken cancel) =>
        Task.FromResult<IReadOnlyList<MemberStatus>>([]);

    protected virtual Host Named(string? name) =>
        name is null || name == Name
            ? Hosts[0]
            : throw new ClusterException($"this is {Name}, not {name}: run the command on the machine whose member is to be replaced", 2);

    protected abstract Task ReplaceUnderChangeLockAsync(Host host, string command, ISteps steps, CancellationToken cancel);

    protected virtual Task<EtcdClient> ConnectToJoinAsync(CancellationToken cancel) => hostSet.ConnectEtcdAsync(cancel);

    protected virtual Task StartMemberAsync(Host host, CancellationToken cancel) =>
        Members.Single(member => member.Name == host.Name).StartServicesAsync(cancel);

    private async Task<ClusterConfiguration> StoredConfigurationAsync(CancellationToken cancel)
    {
        using var api = ClientFactory.Create(Kubeconfig, "ballast");
        return await ClusterObjects.ConfigurationAsync(api, cancel);
    }
}
