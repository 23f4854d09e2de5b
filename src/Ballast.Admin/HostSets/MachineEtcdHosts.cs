using Ballast.Admin.Configuration;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup;
using Ballast.Client;
using Ballast.Etcd;

namespace Ballast.Admin.HostSets;

/// <summary>
/// The local control plane, set up by <c>init</c> or <c>join</c>. A restore makes its member a quorum of one, which the other machines join
/// with new members.
/// </summary>
internal sealed class MachineEtcdHosts : EtcdHosts
{
    private readonly LocalHost _local;
    private readonly Host _host;
    private readonly TimeProvider _time;

    /// <exception cref="ClusterException">It is not a control plane with a member of its own.</exception>
    public MachineEtcdHosts(IHostSet hostSet, LocalHost local, TimeProvider time)
        : base(hostSet, time)
    {
        _local = local;
        _host = local.Host;
        _time = time;
        new MachineEtcd(_host, time).RefuseExternal(
            "its members run on their own hosts",
            $"for hosts of the role etcd, run the same command with -f cluster.yaml. Otherwise {ExternalEtcdHost.OwnersPart}"
        );
    }

    public override string Name => _host.Name;

    public override string Folder => Paths.RestoreFolder;

    public override RestoreJournals Journals => RestoreJournals.Of(Paths);

    protected override IReadOnlyList<LocalHost> Members => [_local];

    protected override IReadOnlyList<IHost> ControlPlane => Members;

    protected override ClusterConfiguration? Configuration => null;

    private HostPaths Paths => _host.Paths;

    public override IDisposable LockWhileRestoring() =>
        Paths.IsWitness
            ? throw new ClusterException($"{_host.Name} is a witness: a quorum is made anew on a control plane", 2)
            {
                Hint = $"run the command there; then, here: ballast etcd replace{Flags}",
            }
            : HostLock.TakeWhileRestoring(Paths);

    public override Task ReadyAsync(ISteps steps, CancellationToken cancel) =>
        Paths.IsWitness ? RecordWitnessAsync(cancel) : new RestoredControlPlane(_host, _time).ReadyAsync(steps, cancel);

    public override Task<IReadOnlyList<MemberStatus>> ElsewhereAsync(CancellationToken cancel) => Quorum.ElsewhereAsync(cancel);

    /// <summary>Only the lock in the API keeps commands on other machines out.</summary>
    protected override Task ReplaceUnderChangeLockAsync(Host host, string command, ISteps steps, CancellationToken cancel)
    {
        return ChangeLock.HoldAsync(Kubeconfig, command, steps, _time, (_, token) => ReplaceAsync(token), cancel);

        async Task<Host> ReplaceAsync(CancellationToken token)
        {
            await ReplaceMemberAsync(host, steps, token);
            await ReadyAsync(steps, token);
            return host;
        }
    }

    protected override async Task<EtcdClient> ConnectToJoinAsync(CancellationToken cancel)
    {
        using var api = ClientFactory.Create(Kubeconfig, "ballast");
        var listed = await ClusterEtcd.MembersOfAsync(api, except: Name, cancel);
        return await QuorumToJoin.ConnectAsync(_host, [.. listed, .. new MachineEtcd(_host, _time).Named], _time, cancel);
    }

    /// <summary>If the quorum was restored without this host, its API server still holds the old state.</summary>
    protected override Task StartMemberAsync(Host host, CancellationToken cancel)
    {
        new HostProcesses(Paths).Signal("kube-apiserver", ComponentSignal.Stop);
        return base.StartMemberAsync(host, cancel);
    }

    /// <summary>A restored state may be older than the witness.</summary>
    private Task<bool> RecordWitnessAsync(CancellationToken cancel) =>
        ApiFailures.TranslateAsync(async () =>
        {
            using var api = ClientFactory.Create(Kubeconfig, "ballast");
            await Witnesses.RecordAsync(api, _host, cancel);
            return true;
        });
}
