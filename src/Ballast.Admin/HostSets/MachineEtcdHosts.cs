using System.Net;
using Ballast.Admin.Configuration;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup;
using Ballast.Client;
using Ballast.ComponentBase.Waiting;
using Ballast.Etcd;

namespace Ballast.Admin.HostSets;

/// <summary>
/// The local control plane, set up by <c>init</c> or <c>join</c>. Its member becomes a quorum of one; the other machines' members are
/// removed from the old quorum first, if there is one, so that nobody continues with the old state. On each of those,
/// <see cref="ReplaceMemberAsync(Host, ISteps, CancellationToken)"/> then brings a new member in.
/// </summary>
public sealed class MachineEtcdHosts : IEtcdHosts
{
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(250);

    private readonly Host _host;
    private readonly MachineEtcd _etcd;
    private readonly string _program;
    private readonly TimeProvider _time;

    /// <param name="program">Full path of the ballast executable.</param>
    /// <exception cref="ClusterException">It is not a control plane with a member of its own.</exception>
    public MachineEtcdHosts(HostPaths paths, string program, TimeProvider time)
    {
        (_host, _program, _time) = (HostIdentity.Read(paths), program, time);
        _etcd = new(_host, time);
        _etcd.RefuseExternal(
            "its members run on their own hosts",
            "to go back to a snapshot: ballast etcd snapshot raise, then etcdutl snapshot restore on each of those; to replace a "
                + "lost member: etcdctl member remove, member add, and start it there"
        );
    }

    public string Name => _host.Name;

    public IReadOnlyList<Host> Hosts => [_host];

    public string CaFile => Paths.Pki("ca.crt");

    public string Prefix => ClusterEtcd.PrefixOf(Paths);

    public string? EncryptionConfig => ClusterEtcd.EncryptionConfigOf(Paths);

    public string Kubeconfig => Paths.Kubeconfig("admin.conf");

    public string Folder => Paths.RestoreFolder;

    public RestoreJournals Journals => RestoreJournals.Of(Paths);

    public string Flags => Paths.Flags;

    private HostPaths Paths => _host.Paths;

    private Daemon Kubelet => KubeletDaemon.Kept(Paths, _program);

    public IDisposable LockWhileRestoring() => HostLock.TakeWhileRestoring(Paths);

    public async Task<IReadOnlyList<MemberStatus>> ElsewhereAsync(CancellationToken cancel)
    {
        if (await QuorumAsync(cancel) is not { } members)
            return [];
        return members.Any(IsOwnAndHealthy)
            ? [.. members.Where(m => !IsOwn(m))]
            : throw new ClusterException(
                $"{Names(members)} have a quorum, but the member of {_host.Name} is not a healthy part of it; nothing was touched"
            )
            {
                Hint = $"run the command on one of those, or give this host a new member first: ballast etcd replace{Flags}",
            };
    }

    public async Task RemoveElsewhereAsync(ISteps steps, CancellationToken cancel)
    {
        var others = await ElsewhereAsync(cancel);
        if (others.Count == 0)
            return;
        await steps.RunAsync(
            "Remove the other members from the quorum",
            async token =>
            {
                using var etcd = await _etcd.ConnectAsync(token);
                var membership = new EtcdMembership(etcd, _time);
                // Remove unhealthy members first, since quorum never depends on them.
                foreach (var other in others.OrderBy(m => m.Healthy))
                    await membership.RemoveAsync(other.Id, token);
                return Names(others);
            },
            cancel
        );
    }

    public async Task<IReadOnlyList<Host>?> AbsentAsync(CancellationToken cancel)
    {
        if (await QuorumAsync(cancel) is not { } members)
            return null;
        return members.Any(IsOwnAndHealthy)
            ? []
            : throw new ClusterException($"etcd has a quorum ({Names(members)}): there is nothing to recover, and nothing was touched")
            {
                Hint = $"give this host a new member: ballast etcd replace{Flags}",
            };
    }

    public async Task<string> StopAsync(CancellationToken cancel)
    {
        if (SystemdUnit.IsUsedOn(Paths))
            SystemdUnit.StopAll();
        var processes = new HostProcesses(Paths);
        await (processes.List().Any(p => p.Paused) ? processes.KillAsync(_time, cancel) : processes.StopAsync(Grace, _time, cancel));
        return _host.Name;
    }

    public string Start()
    {
        Kubelet.EnsureRunning(Paths);
        return _host.Name;
    }

    /// <summary>Without extra flags: they are in the API, which does not answer, and come back with the next <c>upgrade node</c>.</summary>
    public void EnsureManifest(Host host, IReadOnlyList<(string Name, string PeerUrl)> members) =>
        new HostFiles(new ClusterConfiguration(), host, _time).Etcd(members);

    public async Task ReadyAsync(ISteps steps, CancellationToken cancel)
    {
        await steps.RunAsync(
            "Wait for the API server",
            async token =>
            {
                using var http = Readyz.TrustingClient(CaFile);
                var readyz = new Uri($"https://{new IPEndPoint(_host.Address, ApiServerPort.On(_host.Paths))}/readyz");
                if (!await new Poll(PollEvery, Timeout, _time).UntilAsync(() => Readyz.AnswersAsync(http, readyz, token), token))
                    throw new ClusterException(
                        $"etcd runs, but the API server of {_host.Name} is not ready after {Timeout.TotalSeconds:0} s"
                    )
                    {
                        Hint = $"check its log below {Paths.Logs}/pods, and {Paths.LogHint("kubelet")}",
                    };
                return "";
            },
            cancel
        );
        // The restored state may know nothing of this node, or not that it is a control plane.
        await steps.RunAsync(
            "Mark the node as a control plane",
            token =>
                ApiFailures.TranslateAsync(async () =>
                {
                    using var api = Admin();
                    await ClusterObjects.MarkControlPlaneAsync(api, _host.Name, Timeout, _time, token);
                    return "";
                }),
            cancel
        );
    }

    public async Task ReplaceMemberAsync(string? named, ISteps steps, CancellationToken cancel)
    {
        if (named is not null && named != _host.Name)
            throw new ClusterException(
                $"this is {_host.Name}, not {named}: run the command on the machine whose member is to be replaced",
                2
            );
        using var held = HostLock.Take(Paths);
        await ChangeLock.HoldAsync(
            Kubeconfig,
            "ballast etcd replace",
            steps,
            _time,
            async (_, token) =>
            {
                await ReplaceMemberAsync(_host, steps, token);
                await ReadyAsync(steps, token);
                return _host;
            },
            cancel
        );
    }

    public Task ReplaceMemberAsync(Host host, ISteps steps, CancellationToken cancel) =>
        ApiFailures.TranslateAsync(async () =>
        {
            using var api = Admin();
            var files = new HostFiles(await ClusterObjects.ConfigurationAsync(api, cancel), host, _time);
            using var etcd = ClusterEtcd.Connect(await QuorumToJoinAsync(api, cancel), _etcd.Tls, _time);
            await new MemberReplacement(etcd, host, files, StartAnew, clusterAgain: null, steps, _time).RunAsync(cancel);
            return true;
        });

    /// <summary>Restarts the API server, which may hold state from the old etcd cluster.</summary>
    private void StartAnew()
    {
        new HostProcesses(Paths).Signal("kube-apiserver", ComponentSignal.Stop);
        Kubelet.EnsureRunning(Paths);
    }

    /// <summary>The members, if they are a quorum; null if they are not, or none answers.</summary>
    private async Task<IReadOnlyList<MemberStatus>?> QuorumAsync(CancellationToken cancel)
    {
        using var etcd = await _etcd.ConnectAsync(cancel);
        try
        {
            var members = await new EtcdMembership(etcd, _time).AfterElectionAsync(cancel);
            return EtcdMembership.SizeOf(members).Holds ? members : null;
        }
        catch (EtcdException)
        {
            return null;
        }
    }

    /// <summary>
    /// The members that know a leader, this host's among them only if it is one of theirs. One that has lost its quorum still serves stale
    /// data and must not be queried.
    /// </summary>
    private async Task<IReadOnlyList<Uri>> QuorumToJoinAsync(ApiClient api, CancellationToken cancel)
    {
        var known = (await ClusterEtcd.MembersOfAsync(api, except: _host.Name, cancel))
            .Concat(_etcd.Named)
            .Append(_etcd.Own)
            .Distinct()
            .ToList();
        using var etcd = ClusterEtcd.Connect(known, _etcd.Tls, _time);
        var answers = await Task.WhenAll(known.Select(AskAsync));
        var led = answers.Where(a => a.Url != _etcd.Own && a.Status is { Leader: not 0 }).ToList();
        if (led.Count == 0)
            throw new ClusterException(
                $"no etcd member that knows a leader answers ({string.Join(", ", known)}): there is no quorum to join"
            )
            {
                Hint = "if it is lost for good, run on the control plane with the newest data: ballast etcd recover --from HOST",
            };
        return led.Select(a => a.Status!.ClusterId).Distinct().Count() == 1
            ? [.. answers.Where(a => a.Status is { Leader: not 0 } own && own.ClusterId == led[0].Status!.ClusterId).Select(a => a.Url)]
            : throw new ClusterException(
                $"{string.Join(" and ", led.Select(a => a.Url))} belong to different clusters: this host can join only one"
            )
            {
                Hint =
                    "on the hosts whose data can go, stop etcd: move its manifest out of the manifests folder; then run the command "
                    + "again",
            };

        async Task<(Uri Url, EtcdStatus? Status)> AskAsync(Uri url)
        {
            try
            {
                return (url, await etcd.Maintenance.StatusAsync(url, cancel));
            }
            catch (EtcdException)
            {
                return (url, null);
            }
        }
    }

    private bool IsOwn(MemberStatus member) => member.PeerUrl == ClusterEtcd.PeerUrlOf(_host);

    private bool IsOwnAndHealthy(MemberStatus member) => IsOwn(member) && member is { Healthy: true, Learner: false };

    private ApiClient Admin() => ClientFactory.Create(Kubeconfig, "ballast");

    private static string Names(IEnumerable<MemberStatus> members) => string.Join(", ", members.Select(m => m.Called));
}
