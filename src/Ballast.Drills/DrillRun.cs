using System.Security.Cryptography;
using Ballast.Admin;
using Ballast.Admin.Status;
using Ballast.Client;
using Ballast.Client.Events;
using Ballast.Drills.Recordings;
using Ballast.Drills.Reports;
using Ballast.Drills.Scenarios;
using Ballast.Drills.Soaks;
using Ballast.Drills.Stages;
using Ballast.Drills.Targets;
using Ballast.Drills.Workloads;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Drills;

/// <summary>Plays scenarios one after the other, each on a healthy cluster, and leaves the results in the cluster.</summary>
public sealed class DrillRun(IDrillTarget cluster, DrillPlan plan, IDrillProgress progress, ISteps steps, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    /// <summary>Nobody watches a soak, so it waits longer for a cluster that is unwell, or is being changed.</summary>
    private static readonly TimeSpan SoakTimeout = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromSeconds(45);
    private readonly string _namespace = $"ballast-drill-{RandomNumberGenerator.GetHexString(5, lowercase: true)}";
    private readonly string _owner = cluster.Hosts[0];
    private readonly Soak? _soak = plan.Soak is { } length ? new(cluster, length, steps, time) : null;
    private readonly Evidence? _evidence = plan.Folder is { } folder
        ? new(folder, [.. cluster.Laboratory?.Hosts.Select(h => h.Host) ?? []])
        : null;

    /// <param name="cancel">Ends the drill once the current fault is repaired.</param>
    /// <exception cref="ClusterException">The cluster is not healthy, or someone else is changing it.</exception>
    public async Task<DrillReport> RunAsync(CancellationToken cancel)
    {
        using var alone = Lock();
        var started = time.GetUtcNow();
        var layout = await cluster.StatusAsync(cancel);
        RefuseUnhealthy(layout.Problems is [var problem, ..] ? problem : null);

        using var api = ClientFactory.Create(layout.Kubeconfig, Sandbox.UserAgent);
        using var etcd = await cluster.ConnectEtcdAsync(cancel);
        using var application = await ApplicationOnAsync(api, layout, cancel);
        var target = new Target(cluster, layout, api, etcd, application, time);
        var report = new DrillReport(layout.Name, BallastVersion.Text, started, plan.Seed, [])
        {
            Hosts = string.Join(", ", layout.Hosts.CountBy(h => h.Role).Select(role => $"{role.Value} × {role.Key}")),
            Planned = plan.Rounds * plan.Scenarios.Count,
            Soak = plan.Soak is { } length ? new(length.TotalSeconds) : null,
        };
        progress.Reported(report);
        try
        {
            await SetUpAsync(target, cancel);
            foreach (var (turn, (round, scenario)) in plan.Sequence.Index())
            {
                var result = await PlayAsync(target, scenario, round, $"s{turn + 1}", cancel);
                report = _soak is null
                    ? report with
                    {
                        Scenarios = [.. report.Scenarios, result],
                    }
                    : await _soak.AddAsync(report, result, cancel);
                progress.Reported(report);
                if (result.Verdict != Verdict.Skipped)
                    await TryAsync("record the result", token => PublishAsync(api, report.OutcomeOf(scenario.Name), token));
                if (_soak is not null && (result.Verdict == Verdict.Skipped || result.Finished - started >= plan.Soak))
                    break;
                RefuseUnhealthy(await Outage.WaitOutAsync(target.ProblemAsync, _soak is null ? Timeout : SoakTimeout, time, cancel));
            }

            return report;
        }
        finally
        {
            progress.Doing("clean up");
            await TryAsync($"delete the namespace {_namespace}", token => RemoveNamespacesAsync(api, token));
        }
    }

    private async Task<Application?> ApplicationOnAsync(ApiClient api, ClusterStatus layout, CancellationToken cancel)
    {
        var image = plan.Image ?? await cluster.LoadImageAsync(cancel);
        var mayBeHollow = cluster.Laboratory is not null;
        if (image is null)
            steps.Warn($"no application is asked, because {(mayBeHollow ? "pods are hollow" : "--image is not given")}");
        return layout.Hosts.Where(h => h.Role == "worker").ToList() is { Count: > 0 } workers && (mayBeHollow || image is not null)
            ? new(api, _namespace, image, workers)
            : null;
    }

    private async Task SetUpAsync(Target target, CancellationToken cancel)
    {
        progress.Doing("deploy the application");
        await RemoveNamespacesAsync(target.Api, cancel);
        var metadata = new V1ObjectMeta
        {
            Name = _namespace,
            Labels = new Dictionary<string, string> { [Sandbox.Label] = _owner },
        };
        await target.Api.Resources<V1Namespace>().CreateAsync(new() { Metadata = metadata }, cancel);
        if (target.Application is { } application)
            await application.DeployAsync(cancel);
        RefuseUnhealthy(await Outage.WaitOutAsync(target.ProblemAsync, Timeout, time, cancel));
    }

    /// <summary>Under the change lock: a fault on top of an upgrade, or of another machine's drill, could cost the quorum.</summary>
    private Task<ScenarioResult> PlayAsync(Target target, Scenario scenario, int round, string prefix, CancellationToken cancel) =>
        scenario.LockAsync(
            target.Layout.Kubeconfig,
            "ballast drill",
            steps,
            time,
            async (_, held) =>
            {
                Print("start the workload");
                await TryAsync("delete the last workload", token => Sandbox.SweepAsync(target.Api, _namespace, token));
                var stage = new Stage(target, new(target.Layout.Kubeconfig, _namespace, prefix), new(time), Print, held)
                {
                    Random = plan.RandomOf(round, scenario),
                    Hold = plan.Hold,
                };
                var result = await new ScenarioRun(scenario, stage).RunAsync() with
                {
                    Round = round,
                    Repeat = plan.RepeatOf(round, scenario),
                };
                KeepEvidence(result, stage.Seen);
                return result;

                void Print(string what) => progress.Doing($"{scenario.Name}{_soak?.Left}: {what}");
            },
            cancel,
            _soak is null ? default : SoakTimeout
        );

    private void KeepEvidence(ScenarioResult result, Recording seen)
    {
        try
        {
            _evidence?.Keep(result, seen);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            steps.Warn($"could not keep the logs of {result.Title}: {failure.Message}");
        }
    }

    private async Task PublishAsync(ApiClient api, LastDrill result, CancellationToken cancel)
    {
        var map = await result.SaveAsync(api, cancel);
        await using var events = new EventRecorder(api, Sandbox.UserAgent, "", time, NullLogger.Instance);
        if (result.Passed)
            events.Event(map, EventType.Normal, "DrillPassed", $"Scenario {result.Scenario} passed");
        else
            events.Event(map, EventType.Warning, "DrillFailed", $"Scenario {result.Scenario} failed: {result.Reason}");
    }

    /// <summary>Also those of earlier drills from here that were killed.</summary>
    private async Task RemoveNamespacesAsync(ApiClient api, CancellationToken cancel)
    {
        var namespaces = api.Resources<V1Namespace>();
        foreach (
            var left in (await namespaces.ListAsync(new(LabelSelector: $"{Sandbox.Label}={_owner}"), cancel)).Items.Select(n => n.Metadata)
        )
        {
            await api.Resources<V1ValidatingWebhookConfiguration>().DeleteCollectionAsync(ListScope.One(null, left.Name), null, cancel);
            await Sandbox.SweepAsync(api, left.Name, cancel);
            await namespaces.TryDeleteAsync(null, left.Name, left.Uid, cancel);
        }
    }

    private async Task TryAsync(string what, Func<CancellationToken, Task> work)
    {
        if (await Outage.WaitOutAsync(AttemptAsync, CleanupTimeout, time, CancellationToken.None) is { } failure)
            steps.Warn($"could not {what}: {failure}");

        Task<string?> AttemptAsync(CancellationToken cancel) => Outage.OfAsync(work, CleanupTimeout, time, cancel);
    }

    private void RefuseUnhealthy(string? problem)
    {
        if (problem is not null)
            throw new ClusterException($"a drill needs a healthy cluster, but {problem}") { Hint = $"ballast status{cluster.Flags}" };
    }

    /// <summary>A drill over SSH has only the lock in the API.</summary>
    private FileStream? Lock()
    {
        if (cluster.Local is not { } local)
            return null;
        try
        {
            return new(Path.Combine(local.First.Kubernetes, ".drill.lock"), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException)
        {
            throw new ClusterException("another drill is running on this cluster: try again when it has finished");
        }
    }
}
