using System.Net;
using Ballast.Admin.HostSets;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Manifests;
using Ballast.Admin.Status;
using Ballast.Backups.History;
using Ballast.ComponentBase.Supervision;
using Ballast.ComponentBase.Waiting;
using Ballast.Monitoring.Observations;
using Microsoft.Extensions.Logging;

namespace Ballast.Monitoring.Dashboard.Sources;

/// <summary>
/// Keeps a <see cref="ClusterView"/> current. A slow survey finds out what there is, and probes and watches tell how it is doing now.
/// </summary>
internal sealed class ClusterMonitor
{
    public const string UserAgent = "ballast-dashboard";

    private static readonly TimeSpan SurveyInterval = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan SurveyPause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan BackendInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan BackupInterval = TimeSpan.FromMinutes(1);

    private readonly Func<IHostSet> _hostSet;
    private readonly string _kubeconfig;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly Probes _probes;
    private readonly Watches _watches;
    private volatile Survey _survey;
    private volatile Fact<BackupHistory> _backups = new(null, "not read yet");
    private volatile IReadOnlyList<BackendStatus> _backends;
    private volatile Fact<IReadOnlyList<HistoryEntry>> _history = new([]);
    private volatile bool _changed;

    /// <param name="hostSet">Called again for every survey, because hosts come and go.</param>
    /// <param name="first">The first survey.</param>
    /// <param name="log">Gets the failures of watches.</param>
    public ClusterMonitor(Func<IHostSet> hostSet, ClusterStatus first, TimeProvider time, ILogger log)
    {
        _hostSet = hostSet;
        _kubeconfig = first.Kubeconfig;
        _time = time;
        _log = log;
        _survey = new(first, time.GetUtcNow());
        _backends = first.Backends;
        _probes = new(time, () => _changed = true);
        _watches = new(_kubeconfig, time, log);
    }

    /// <summary>Null while what it knows is too old to be shown as live.</summary>
    public ClusterView? View()
    {
        if (_probes.AreOutdated)
            return null;
        var (survey, at) = _survey;
        survey = survey with { Backends = _backends };
        return new(survey, LiveStatus.Of(survey, _probes, _watches))
        {
            SurveyedAt = at,
            Endpoint = _probes.Answers.TryGetValue(("", Probes.Endpoint), out var answer) ? answer : null,
            Traffic = _probes.Traffic,
            Backups = _backups,
            History = _history,
            Drills = _watches.Drills,
            Events = _watches.Events.All,
        };
    }

    /// <summary>Runs until cancelled.</summary>
    public Task RunAsync(CancellationToken cancel) =>
        Supervisor.RunAsync(
            [
                Repeated("surveys", SurveyAsync),
                Repeated("probes", ProbeAsync),
                Repeated("processes", CheckProcessesAsync),
                Repeated("backends", ReadBackendsAsync),
                Repeated("watches", token => _watches.RunAsync(BestServers, token)),
                Repeated("backups", ReadBackupsAsync),
                Repeated("history", ReadHistoryAsync),
            ],
            _log,
            cancel
        );

    /// <summary>A restore or a rotation replaces the files that these read, and the page has to outlast that.</summary>
    private (string, Func<CancellationToken, Task>) Repeated(string name, Func<CancellationToken, Task> round)
    {
        return (name, RepeatAsync);

        async Task RepeatAsync(CancellationToken cancel)
        {
            for (; ; await Task.Delay(SurveyPause, _time, cancel))
            {
                try
                {
                    await round(cancel);
                }
                catch (Exception e) when (!cancel.IsCancellationRequested)
                {
                    _log.LogWarning(Fact.IsExpected(e) ? null : e, "Restarting {Part}: {Message}", name, e.Message);
                }
            }
        }
    }

    private async Task SurveyAsync(CancellationToken cancel)
    {
        // While something is wrong, look again soon: the kubelets are still reacting.
        var wait = _survey.Status.Problems.Count > 0 ? SurveyPause : SurveyInterval;
        await WaitAsync(wait, () => _changed, cancel);
        _changed = false;
        var at = _time.GetUtcNow();
        var read = await Fact.TryAsync("the status", () => new StatusReader(_hostSet().StatusSource, _time).ReadAsync(cancel));
        _survey = read.OrNull is { } status ? new(status, at) : _survey with { Status = _survey.Status with { Problems = [read.WhyNot] } };
    }

    /// <summary>Answers outlive a change of the targets. Otherwise, what hangs just then would pass for being behind a firewall.</summary>
    private async Task ProbeAsync(CancellationToken cancel)
    {
        try
        {
            while (!cancel.IsCancellationRequested)
                await ProbeUntilChangeAsync(cancel);
        }
        finally
        {
            _probes.ForgetAllBut([]);
        }
    }

    /// <summary>Ends when hosts are added or removed, or when etcd is back and can name the members that the client lacks.</summary>
    private async Task ProbeUntilChangeAsync(CancellationToken cancel)
    {
        var first = _survey.Status;
        var targets = Probes.TargetsOf(first);
        using var etcd = await _hostSet().ConnectEtcdAsync(cancel);
        using var outdated = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var probing = _probes.RunAsync(targets, etcd, _kubeconfig, _log, outdated.Token);
        while (
            !probing.IsCompleted && targets.SequenceEqual(Probes.TargetsOf(_survey.Status)) && Unprobed(_survey.Status) == Unprobed(first)
        )
            await probing.EndsWithinAsync(SurveyPause, _time);
        await outdated.CancelAsync();
        await probing;

        int Unprobed(ClusterStatus status) => status.Etcd.Count(m => m.Healthy && !etcd.Endpoints.Contains(new(m.Endpoint)));
    }

    private async Task CheckProcessesAsync(CancellationToken cancel)
    {
        for (; ; await Task.Delay(Probes.Interval, _time, cancel))
            _probes.CheckProcesses(_survey.Status);
    }

    private async Task ReadBackendsAsync(CancellationToken cancel)
    {
        for (; ; await Task.Delay(BackendInterval, _time, cancel))
        {
            var front = HostsPassing(HostBalancer.Component).FirstOrDefault()?.Name;
            var read = await Fact.AskAsync("the backends", token => _hostSet().StatusSource.BackendsAsync(front, token), _time, cancel);
            _backends = read.OrNull ?? [];
        }
    }

    private async Task ReadBackupsAsync(CancellationToken cancel)
    {
        var before = LastReport();
        _backups = await Fact.AskAsync(
            "the backup target",
            token => BackupHistory.ReadAsync(_hostSet().First, _time, token),
            _time,
            cancel
        );
        await WaitAsync(BackupInterval, () => LastReport() != before, cancel);

        RecentEvent? LastReport() =>
            _watches.Events.All.FirstOrDefault(e => e is { Namespace: "kube-system", Name: BackupSettings.Component });
    }

    private async Task ReadHistoryAsync(CancellationToken cancel)
    {
        if (_backups.OrNull is not { ChangeLog: not null } backups)
            return;
        _history = await Fact.TryAsync("the change log", () => backups.RecentChangesAsync(_hostSet().First, _time, cancel));
        await Task.Delay(SurveyInterval, _time, cancel);
    }

    private Task WaitAsync(TimeSpan atMost, Func<bool> until, CancellationToken cancel) =>
        new Poll(Probes.Interval, atMost, _time).UntilAsync(until, cancel);

    /// <summary>The ready servers. Without a quorum there is none, and those that are alive will do.</summary>
    private IPEndPoint[] BestServers() => Passing(Probes.Readiness) is [_, ..] ready ? ready : Passing("kube-apiserver");

    private IPEndPoint[] Passing(string probe) =>
        [.. HostsPassing(probe).Select(h => new IPEndPoint(IPAddress.Parse(h.Address), h.ApiPort))];

    private IEnumerable<HostStatus> HostsPassing(string probe) =>
        _survey.Status.Hosts.Where(h => _probes.Answers.GetValueOrDefault((h.Name, probe), Answer.None) == Answer.Ok);

    private sealed record Survey(ClusterStatus Status, DateTimeOffset At);
}
