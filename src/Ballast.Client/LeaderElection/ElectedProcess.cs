using System.Net;
using Ballast.Client.Events;
using Ballast.Client.Remediation;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Health;
using Ballast.ComponentBase.Serving;
using Ballast.ComponentBase.Waiting;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.Client.LeaderElection;

/// <summary>
/// A replicated process with one leader. It serves health checks from startup, competes for the Lease, and works while it leads. With
/// leader election disabled it starts working immediately.
/// </summary>
public sealed class ElectedProcess : IAsyncDisposable
{
    /// <summary>How long beyond the lease a leader that does not renew may take to notice it.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(20);

    private readonly ComponentContext _context;
    private readonly ILogger _logger;
    private readonly EventRecorder? _events;
    private readonly LeaderElector? _elector;

    /// <param name="configuration">The leader election settings.</param>
    /// <param name="client">For the Lease and the events about it: a candidate's, without a fence.</param>
    /// <param name="earlyTakeoverAt">Where the process serves, if it takes part in an <see cref="EarlyTakeover"/>.</param>
    /// <param name="spare">Another such client, for <see cref="LeaseLock.Spare"/>.</param>
    public ElectedProcess(
        LeaderElectionConfiguration configuration,
        ApiClient client,
        ComponentContext context,
        IPEndPoint? earlyTakeoverAt = null,
        ApiClient? spare = null
    )
    {
        _context = context;
        _logger = context.Logs.CreateLogger<ElectedProcess>();
        if (!configuration.Enabled)
            return;

        var (_, options, ns, name) = configuration;
        _events = new EventRecorder(client, client.UserAgent, "", context.Time, context.Logs.CreateLogger<EventRecorder>());
        var lease = new LeaseLock(client, ns, name, LeaseLock.NewIdentity(Environment.MachineName), _events)
        {
            Hedge = new Hedge(options.RenewDeadline / 4, context.Time),
            Spare = spare,
        };

        EarlyTakeover? earlyTakeover = null;
        if (earlyTakeoverAt is not null)
        {
            var gate = new RemediationGate(client, _events, context.Time);
            earlyTakeover = CreateEarlyTakeover(earlyTakeoverAt, gate, ns, name, context.Time);
        }

        _elector = new LeaderElector(lease, options, name, context.Time, Random.Shared, context.Logs.CreateLogger<LeaderElector>())
        {
            Resumes = true,
            EarlyTakeover = earlyTakeover,
        };
    }

    /// <summary>For the clients that the work writes with; null without an election.</summary>
    public WriteFence? Fence => _elector?.Fence;

    /// <summary>Whether this process leads now. Safe to read from any thread, at any time.</summary>
    public bool MayAct => _elector?.MayAct ?? true;

    /// <summary>For the process's server: fails if it leads and does not renew, so that it is restarted.</summary>
    public HealthCheck Health =>
        _elector is { } elector ? new("leaderElection", _ => ValueTask.FromResult(elector.Check(Tolerance))) : HealthCheck.Ping;

    /// <summary>Exits the process immediately, regardless of what is still running.</summary>
    internal Action<int> Exit { get; init; } = Environment.Exit;

    /// <summary>
    /// Runs until cancelled, until the leadership is lost, or until the server or the work stops. The other one is then cancelled, and a
    /// failure is rethrown.
    /// </summary>
    /// <param name="server">Serves <see cref="Health"/>.</param>
    /// <param name="lead">The work. Its token fires when it must stop, and it is called again if the lease is still this process's.</param>
    /// <param name="cancel">Fires on a termination signal.</param>
    /// <returns>The exit code: 0 after a signal, 1 after another process has led. A deposed leader restarts under a new identity.</returns>
    public async Task<int> RunAsync(ComponentServer server, Func<CancellationToken, Task> lead, CancellationToken cancel)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var served = server.RunAsync(_context, stop.Token);
        var led = LeadAsync(lead, stop.Token);
        var first = await Task.WhenAny(served, led);
        await stop.CancelAsync();
        await Task.WhenAll(served, led).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
        return await led;
    }

    /// <summary>Sends the last events.</summary>
    public ValueTask DisposeAsync() => _events?.DisposeAsync() ?? default;

    private static EarlyTakeover CreateEarlyTakeover(IPEndPoint own, RemediationGate gate, string ns, string name, TimeProvider time)
    {
        var lease = new V1ObjectReference
        {
            ApiVersion = "coordination.k8s.io/v1",
            Kind = "Lease",
            NamespaceProperty = ns,
            Name = name,
        };
        var frozen = new FrozenTakeover(
            isIgnored: (peer, timeout) => TcpProbe.IsIgnoredAsync(peer, timeout, time),
            askGate: (reason, cancel) => gate.TryBeginAsync(RemediationKind.LeaderTakeover, lease, reason, cancel),
            time
        );
        return new EarlyTakeover(own, accepts: (peer, cancel) => TcpProbe.AcceptsAsync(peer, time, cancel)) { Frozen = frozen };
    }

    private async Task<int> LeadAsync(Func<CancellationToken, Task> lead, CancellationToken cancel)
    {
        if (_elector is null)
        {
            try
            {
                await lead(cancel);
            }
            catch (OperationCanceledException) when (cancel.IsCancellationRequested)
            {
                // Cancellation was requested.
            }
            return 0;
        }
        switch (await _elector.RunAsync(lead, cancel))
        {
            case LeadershipEnd.Stopped:
                return 0;
            case LeadershipEnd.StillActing:
                _logger.LogCritical("leaderelection lost, and the work has not stopped: exiting");
                Exit(1);
                return 1;
            default:
                _logger.LogCritical("leaderelection lost");
                return 1;
        }
    }
}
