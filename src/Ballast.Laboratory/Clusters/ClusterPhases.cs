using Ballast.Admin;
using Ballast.Admin.Phases;
using Ballast.Admin.Phases.Preflight;
using Ballast.Admin.Setup;
using Ballast.Client;

namespace Ballast.Laboratory.Clusters;

/// <summary>
/// Provisions hosts on this machine, with the phases of <c>init</c> on the first control plane and those of <c>join</c> on all others.
/// Hosts run in parallel; <see cref="WriteAsync"/>, <see cref="StartAsync"/>, <see cref="ReadyAsync"/> and <see cref="FinishAsync"/> are
/// the parts between which they wait for each other.
/// </summary>
internal sealed class ClusterPhases : IDisposable
{
    private readonly IReadOnlyList<(IReadOnlyList<IPhase> Phases, PhaseContext Context)> _hosts;
    private readonly TimeProvider _time;

    /// <param name="hosts">The hosts to provision, excluding front load balancers.</param>
    /// <param name="program">Full path of the ballast executable.</param>
    /// <param name="steps">Notified of warnings.</param>
    /// <param name="timeout">How long a phase may wait; null if the caller enforces a timeout.</param>
    /// <param name="fence">The fence of a caller that holds the change lock.</param>
    public ClusterPhases(
        ClusterSpec spec,
        IEnumerable<ClusterHost> hosts,
        ClusterDirectory directory,
        string program,
        ISteps steps,
        TimeProvider time,
        TimeSpan? timeout = null,
        WriteFence? fence = null
    )
    {
        _time = time;
        var first = spec.ControlPlaneHosts.First();
        var settled = spec.Settled;
        var members = settled.EtcdHosts.Any() ? settled.EtcdHosts : spec.EtcdHosts.Except(spec.JoiningHosts);
        var neighbours = new Neighbours(directory.Paths(first), [.. members.Select(directory.HostOf)], settled.ApiServers);
        _hosts = [.. hosts.Where(h => h.Role != HostRole.LoadBalancer).Select(h => (PhasesOf(h, h == first, JoinsEtcd(h)), ContextOf(h)))];

        bool JoinsEtcd(ClusterHost host) => host.Role == HostRole.Etcd && spec.JoiningHosts.Contains(host);

        PhaseContext ContextOf(ClusterHost host) =>
            new(spec.Configuration, directory.HostOf(host), spec.SettingsOf(host), program, new Substeps(steps.Warn), time)
            {
                IsControlPlane = host.Role == HostRole.ControlPlane,
                HasEtcd = spec.EtcdHosts.Contains(host),
                IsNode = host.IsNode,
                ExternalMembers = JoinsEtcd(host) ? [.. members.Select(member => new Uri($"https://{member.Address}:2379"))] : null,
                Neighbours = neighbours,
                Timeout = timeout ?? TimeSpan.MaxValue,
                Fence = fence,
            };
    }

    /// <summary>What is being waited for; empty for nothing.</summary>
    public string Waiting => string.Join(", ", _hosts.Select(h => h.Context.Waiting).Where(part => part.Length > 0));

    /// <summary>Checks that the ports of stopped hosts are free.</summary>
    /// <exception cref="ClusterException">Another program listens there.</exception>
    public async Task CheckPortsAsync(CancellationToken cancel)
    {
        foreach (var (_, context) in _hosts)
        {
            if (await new PortCheck().RunAsync(context, cancel) is [var taken, ..])
                throw new ClusterException($"{context.Host.Name} cannot start: {taken.Sentence}") { Hint = "stop that program first" };
        }
    }

    /// <summary>Runs all phases in order.</summary>
    public Task RunAsync(CancellationToken cancel) => RunAsync(_hosts, phases => phases, cancel);

    /// <summary>Runs the phases that precede kubelet startup. The other hosts depend on the first, which has the CAs.</summary>
    public async Task WriteAsync(CancellationToken cancel)
    {
        await RunAsync(_hosts.Where(h => IsFirst(h.Context)), BeforeStart, cancel);
        await RunAsync(_hosts.Where(h => !IsFirst(h.Context)), BeforeStart, cancel);

        static IEnumerable<IPhase> BeforeStart(IEnumerable<IPhase> phases) => phases.TakeWhile(p => p is not KubeletStartPhase);
    }

    /// <summary>Starts the kubelets and gives them their manifests.</summary>
    public Task StartAsync(CancellationToken cancel) =>
        RunAsync(_hosts, phases => phases.SkipWhile(p => p is not KubeletStartPhase).TakeWhile(p => !Waits(p)), cancel);

    /// <summary>Waits until every control plane responds.</summary>
    public async Task ReadyAsync(CancellationToken cancel)
    {
        var ready = RunAsync(_hosts, phases => phases.Where(Waits), cancel);
        while (!ready.IsCompleted && !await TryAllowProxiesAsync(cancel))
            await Task.Delay(TimeSpan.FromMilliseconds(200), _time, cancel);
        await ready;
    }

    /// <summary>Runs the phases that need the API.</summary>
    public Task FinishAsync(CancellationToken cancel) => RunAsync(_hosts, phases => phases.SkipWhile(p => !Waits(p)).Skip(1), cancel);

    public void Dispose()
    {
        foreach (var (_, context) in _hosts)
            context.Dispose();
    }

    /// <summary>An API server answers before it is ready, and each refusal makes a kube-proxy back off further.</summary>
    private async Task<bool> TryAllowProxiesAsync(CancellationToken cancel)
    {
        try
        {
            foreach (var (_, context) in _hosts.Where(h => IsFirst(h.Context) && KubeProxyPhase.IsFor(h.Context)))
                await HostProxy.AllowNodesAsync(context.Admin, cancel);
            return true;
        }
        catch (Exception tooEarly) when (tooEarly.IsHttpFailure)
        {
            // The add-on phase does the same in its turn, and reports what fails.
            return false;
        }
    }

    private static bool Waits(IPhase phase) => phase is WaitControlPlanePhase or WaitEtcdPhase;

    private static bool IsFirst(PhaseContext context) => context.Paths == context.Neighbours!.First;

    /// <summary>All hosts share one machine, which has already been checked.</summary>
    private static IReadOnlyList<IPhase> PhasesOf(ClusterHost host, bool isFirst, bool joinsEtcd) =>
        [
            .. (
                host.Role switch
                {
                    HostRole.Etcd => joinsEtcd ? HostPhases.JoinEtcd : HostPhases.Etcd,
                    HostRole.Witness => HostPhases.JoinWitness,
                    HostRole.Worker => HostPhases.JoinWorker,
                    _ => isFirst ? HostPhases.Init.SelectMany(WithEarlyProxy) : HostPhases.JoinControlPlane,
                }
            ).Where(p => p is not PreflightPhase),
        ];

    /// <summary>The first host's kube-proxy starts together with those of the others.</summary>
    private static IEnumerable<IPhase> WithEarlyProxy(IPhase phase) => phase is KubeletStartPhase ? [phase, new KubeProxyPhase()] : [phase];

    /// <summary>The first failure stops all.</summary>
    private static Task RunAsync(
        IEnumerable<(IReadOnlyList<IPhase> Phases, PhaseContext Context)> hosts,
        Func<IEnumerable<IPhase>, IEnumerable<IPhase>> which,
        CancellationToken cancel
    ) =>
        Parallel.ForEachAsync(
            hosts,
            new ParallelOptions { MaxDegreeOfParallelism = int.MaxValue, CancellationToken = cancel },
            async (host, token) => await HostPhases.RunAsync(which(host.Phases), host.Context, token)
        );
}
