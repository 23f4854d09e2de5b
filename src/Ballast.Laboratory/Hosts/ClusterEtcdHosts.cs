using Ballast.Admin;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup;
using Ballast.Etcd;
using Ballast.Laboratory.Clusters;

namespace Ballast.Laboratory.Hosts;

/// <summary>A cluster of <c>up</c>: every host can be reached.</summary>
/// <param name="program">Full path of the ballast executable.</param>
public sealed class ClusterEtcdHosts(ClusterDirectory directory, string program, TimeProvider time) : IEtcdHosts
{
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(120);

    private readonly ClusterSpec _spec = directory.Load();

    public string Name => _spec.Name;

    public IReadOnlyList<Host> Hosts { get; } =
    [.. directory.Load().EtcdHosts.Select(h => new Host(h.Name, h.IPAddress, directory.Paths(h)))];

    public string CaFile => directory.Paths(_spec.ControlPlaneHosts.First()).Pki("ca.crt");

    public string Prefix => ClusterEtcd.PrefixOf(directory.Paths(_spec.ControlPlaneHosts.First()));

    public string? EncryptionConfig => ClusterEtcd.EncryptionConfigOf(directory.Paths(_spec.ControlPlaneHosts.First()));

    public string Kubeconfig => directory.OperatorKubeconfig(_spec);

    public string Folder => directory.Path;

    public RestoreJournals Journals => directory.Journals;

    public string Flags => directory.Flags;

    private IEnumerable<ClusterHost> ControlPlane => _spec.EtcdHosts.Union(_spec.ControlPlaneHosts);

    public IDisposable LockWhileRestoring() => directory.LockWhileRestoring();

    public Task<IReadOnlyList<MemberStatus>> ElsewhereAsync(CancellationToken cancel) => Task.FromResult<IReadOnlyList<MemberStatus>>([]);

    public Task RemoveElsewhereAsync(ISteps steps, CancellationToken cancel) => Task.CompletedTask;

    public async Task<IReadOnlyList<Host>?> AbsentAsync(CancellationToken cancel)
    {
        using var etcd = directory.ConnectEtcd(_spec, time);
        IReadOnlyList<MemberStatus> members;
        try
        {
            members = await new EtcdMembership(etcd, time).AfterElectionAsync(cancel);
        }
        catch (EtcdException)
        {
            return null;
        }
        if (!EtcdMembership.SizeOf(members).Holds)
            return null;
        if (members.FirstOrDefault(m => m is { Learner: false, Healthy: false }) is { } dead)
        {
            throw new ClusterException(
                $"etcd has a quorum, only {dead.Called} is not healthy ({dead.Error}): there is nothing to recover, and nothing was "
                    + "touched"
            )
            {
                Hint = $"start it, or if its data is lost: ballast etcd replace {dead.Called}{Flags}",
            };
        }
        return [.. Hosts.Where(h => !members.Any(m => !m.Learner && m.Name == h.Name))];
    }

    public async Task<string> StopAsync(CancellationToken cancel)
    {
        await Task.WhenAll(
            ControlPlane
                .Select(directory.Processes)
                .Select(host => host.List().Any(p => p.Paused) ? host.KillAsync(time, cancel) : host.StopAsync(Grace, time, cancel))
        );
        return $"{ControlPlane.Count()} hosts";
    }

    public string Start()
    {
        foreach (var host in ControlPlane)
            new HostDaemons(_spec, host, directory.Paths(host), program).EnsureRunning();
        return $"{ControlPlane.Count()} hosts";
    }

    public void EnsureManifest(Host host, IReadOnlyList<(string Name, string PeerUrl)> members) =>
        new HostFiles(_spec.Configuration, host, time).Etcd(members);

    public async Task ReadyAsync(ISteps steps, CancellationToken cancel)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(Timeout);
        using var hosts = new ClusterPhases(_spec, _spec.ControlPlaneHosts, directory, program, steps, time);
        using var readiness = new ClusterReadiness(_spec, directory, time);
        try
        {
            await steps.RunAsync("Wait for the API servers", token => readiness.ApiServersAsync(hosts, token), deadline.Token);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new ClusterException(
                $"the data is restored, but not everything is ready after {Timeout.TotalSeconds:0} s: {readiness.Waiting}"
            )
            {
                Hint = $"ballast status{Flags}",
            };
        }
    }

    public async Task ReplaceMemberAsync(string? named, ISteps steps, CancellationToken cancel)
    {
        var host = named ?? throw new ClusterException("HOST is missing: name the host whose member is dead", 2);
        var found = Hosts.FirstOrDefault(h => h.Name == host)
            ?? throw new ClusterException(
                $"\"{host}\" is not a host with an etcd member: choose one of {string.Join(", ", Hosts.Select(h => h.Name))}",
                2
            );
        using var held = directory.Lock();
        await ChangeLock.HoldWhereAnsweredAsync(
            Kubeconfig,
            "ballast etcd replace",
            steps,
            time,
            async () =>
            {
                await ReplaceMemberAsync(found, steps, cancel);
                return found;
            },
            cancel
        );
    }

    public async Task ReplaceMemberAsync(Host host, ISteps steps, CancellationToken cancel)
    {
        using var etcd = directory.ConnectEtcd(_spec, time);
        var daemons = new HostDaemons(_spec, _spec.EtcdHosts.Single(h => h.Name == host.Name), host.Paths, program);
        await new MemberReplacement(
            etcd,
            host,
            new HostFiles(_spec.Configuration, host, time),
            () => daemons.EnsureRunning(),
            Flags,
            steps,
            time
        ).RunAsync(cancel);
    }
}
