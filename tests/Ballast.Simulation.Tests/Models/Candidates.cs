using System.Net;
using Ballast.Client;
using Ballast.Client.LeaderElection;
using Ballast.Client.Remediation;
using Ballast.Simulation.Tests.Networking;
using Ballast.Simulation.Tests.Worlds;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Simulation.Tests.Models;

/// <summary>Real electors, put together as <see cref="ElectedProcess"/> does it. The leader writes once a second.</summary>
internal sealed class Candidates
{
    public const string Service = "controller-manager";

    private const int Port = 10257;

    private readonly World _world;
    private readonly ObjectStore _store;
    private readonly Func<Process, Channel> _connect;
    private readonly OrderedDictionary<Host, (Process Process, string Identity, LeaderElector Elector)> _running = [];
    private int _started;

    public Candidates(IReadOnlyList<Host> hosts, ObjectStore store, Func<Process, Channel> connect)
    {
        (_world, _store, _connect) = (hosts[0].World, store, connect);
        store
            .Direct.Resources<V1ConfigMap>()
            .CreateAsync(
                new()
                {
                    Metadata = new() { NamespaceProperty = "default", Name = "work" },
                },
                default
            )
            .Wait();
        foreach (var host in hosts)
            host.AddService(Service, Start);
        _world.Every(0.1, Check);
    }

    /// <summary>Without it, the clocks alone must keep two from acting at once.</summary>
    public bool TakeOverEarly { get; init; } = true;

    /// <summary>What else a leader does, with its fenced client.</summary>
    public Func<Process, ApiClient, CancellationToken, Task>? Work { get; init; }

    public Process? Leader => _running.Values.FirstOrDefault(one => one.Identity == _store.Holder && !one.Process.HasEnded).Process;

    public string? Problem =>
        _running.Values.Count(one => one.Process.Runs) < _running.Count ? "a candidate does not run"
        : Acting is not 1 and var acting ? $"{acting} candidates act"
        : _world.Now - _store.LastLeaderWrite.At > 2 ? "the leader does not write"
        : null;

    private int Acting => _running.Values.Count(one => !one.Process.HasEnded && one.Elector.MayAct);

    private void Check()
    {
        if (!TakeOverEarly && Acting > 1)
            _world.Fail("two leaders act at once");
    }

    private void Start(Process process)
    {
        var (identity, options) = ($"{process.Host}_{++_started}", LeaderElectionOptions.Default);
        var lease = new LeaseLock(ApiTransport.ClientOf(process, _connect(process)), "kube-system", ObjectStore.LeaderLease, identity)
        {
            Hedge = new(options.RenewDeadline / 4, process),
            Spare = ApiTransport.ClientOf(process, _connect(process)),
        };
        var elector = new LeaderElector(lease, options, "simulation", process, Random.Shared, process.Log)
        {
            Resumes = true,
            EarlyTakeover = TakeOverEarly ? EarlyTakeoverIn(process) : null,
        };
        var fenced = ApiTransport.ClientOf(process, _connect(process), ObjectStore.LeaderAgent + identity, elector.Fence);
        (process.Listener, _running[process.Host]) = (elector, (process, identity, elector));
        process.RunMain(elector.RunAsync(LeadAsync, CancellationToken.None));

        Task LeadAsync(CancellationToken term)
        {
            _store.HaveWorked.Add(identity);
            return Task.WhenAll(WriteAsync(process, fenced, term), Work?.Invoke(process, fenced, term) ?? Task.CompletedTask);
        }
    }

    private EarlyTakeover EarlyTakeoverIn(Process process) =>
        new(new(process.Host.Address, Port), (peer, cancel) => Probes.AcceptsAsync(process, HostOf(peer), Service, cancel))
        {
            Frozen = new(
                (peer, timeout) => Probes.IsIgnoredAsync(process, HostOf(peer), Service, timeout),
                (_, _) => Task.FromResult(RemediationDecision.Allowed),
                process
            ),
        };

    private Host HostOf(IPEndPoint peer) => _world.Network.HostAt(peer.Address);

    private static async Task WriteAsync(Process process, ApiClient client, CancellationToken cancel)
    {
        for (; ; await process.DelayAsync(1, cancel))
        {
            try
            {
                await client.Resources<V1ConfigMap>().MergePatchAsync("default", "work", "{}", cancel);
            }
            catch (Exception failure) when (failure is HttpRequestException or HttpOperationException)
            {
                // Only the writes that commit are judged.
            }
        }
    }
}
