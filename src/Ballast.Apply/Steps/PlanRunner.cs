using System.Collections.Concurrent;
using System.Security.Cryptography;
using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Apply.AddOns;
using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Apply.Plans;
using Ballast.Apply.Revocations;
using Ballast.ComponentBase.PodEncryption;
using Ballast.Monitoring.Prometheus;

namespace Ballast.Apply.Steps;

/// <summary>Carries out a plan, in stages: steps of one kind that follow each other. The first stage with a failure is the last.</summary>
internal sealed class PlanRunner(
    IHostDriver hosts,
    Survey survey,
    Plan plan,
    AddOnSet? addOns,
    ApplyOptions options,
    IApplyProgress progress
)
{
    /// <exception cref="ClusterException">Names every host on which the stage has failed. Its cause is the first failure.</exception>
    public async Task RunAsync(CancellationToken cancel)
    {
        for (var rest = plan.Steps; rest.Count > 0; )
        {
            var stage = rest.TakeWhile(step => (step.Action, step.Batch) == (rest[0].Action, rest[0].Batch)).ToList();
            await RunStageAsync(stage, cancel);
            rest = [.. rest.Skip(stage.Count)];
        }
    }

    private Task RunStageAsync(List<PlanStep> stage, CancellationToken cancel)
    {
        // Workers serve no endpoint, so many may change at once.
        var ofWorkers = stage[0].Batch == nameof(ClusterFileRole.Worker) ? options.Parallel : 1;
        return stage[0].Action switch
        {
            StepAction.Forget => EachAsync(stage, 1, step => ForgetAsync(step.Known!, cancel)),
            StepAction.Revoke => EachAsync(stage, 1, step => hosts.ControlPlane.AskAsync(new RevokeFormerNode(step.Host), cancel)),
            StepAction.Remove => EachAsync(stage, 1, step => RemoveAsync(step.Known!, cancel)),
            StepAction.CopyEtcdKey or StepAction.AddEtcdMember or StepAction.UseEtcdMembers or StepAction.RemoveEtcdMember => EachAsync(
                stage,
                1,
                step => new EtcdMemberSteps(hosts, survey).RunAsync(step, cancel)
            ),
            StepAction.AddEndpoint
            or StepAction.UpdateEndpoint
            or StepAction.SwitchEndpoint
            or StepAction.RetireEndpoint
            or StepAction.RemoveEndpoint => EndpointAsync(),
            StepAction.ConfigureBgp => AskEachAsync(
                host => new ConfigureBgp(ClusterDocuments.Of(survey.Configuration), host.Zone),
                ofWorkers
            ),
            StepAction.StoreBgp => EachAsync(stage, 1, _ =>
                hosts.ControlPlane.AskAsync(new StoreBgp(ClusterDocuments.Of(survey.Configuration)), cancel)
            ),
            StepAction.RecordNodeAddresses => EachAsync(stage, 1, _ =>
                hosts.ControlPlane.AskAsync(new RecordNodeAddresses(new KubeletCertificatePlanner(survey, new(survey)).Changes()), cancel)
            ),
            StepAction.VerifyKubelets => EachAsync(stage, 1, _ => hosts.ControlPlane.AskAsync(new VerifyKubelets(), cancel)),
            StepAction.WireGuard => EachAsync(stage, 1, _ =>
                hosts.ControlPlane.AskAsync(new SwitchWireGuard(survey.Configuration.WireGuard == WireGuardStage.Require), cancel)
            ),
            StepAction.UpdateKeys => EachAsync(stage, 1, step => UpdateKeysAsync(step.Host, cancel)),
            StepAction.PrepareMove => MoveAsync(prepares: true, finishes: false, stage.Count),
            StepAction.Move => MoveAsync(prepares: false, finishes: true, stage.Count),
            StepAction.MoveWorker => MoveAsync(prepares: true, finishes: true, options.Parallel),
            StepAction.Label => LabelAsync(stage, cancel),
            StepAction.Backups => ScheduleBackupsAsync(stage, cancel),
            StepAction.LoadImages => AddOnsAsync(options.Parallel),
            StepAction.PrepareCharts or StepAction.Chart or StepAction.Manifests or StepAction.RemoveChart => AddOnsAsync(1),
            StepAction.TrustMonitors => AskEachAsync(_ => new TrustMonitors(
                plan.Monitoring is { } setup ? MonitorIdentity.CertificateOf(setup.Identity) : null
            )),
            StepAction.Monitoring => AskEachAsync(host => new ConfigureMonitor(host.Address, plan.Monitoring)),
            StepAction.RemoveMonitoring => AskEachAsync(host => new ConfigureMonitor(host.Address, null)),
            StepAction.Install or StepAction.JoinWorker or StepAction.CleanUp => ProvisionAsync(options.Parallel, goesOn: true),
            // All at once: a member that comes back may need the others for its quorum.
            StepAction.Repair => ProvisionAsync(
                Math.Max(options.Parallel, survey.Hosts.Count(host => host.Role != ClusterFileRole.Worker)),
                goesOn: true
            ),
            StepAction.InstallMonitoring => ProvisionAsync(options.Parallel),
            StepAction.UpgradeWorker or StepAction.MaintainWorker => ProvisionAsync(options.MaxUnavailable),
            _ => ProvisionAsync(1),
        };

        Task AskEachAsync(Func<SurveyedHost, Request<bool>> request, int atOnce = 1) =>
            EachAsync(stage, atOnce, step =>
                hosts[step.Host].AskAsync(request(survey.Hosts.First(host => host.Name == step.Host)), cancel)
            );

        Task MoveAsync(bool prepares, bool finishes, int atOnce) =>
            AskEachAsync(host => new MoveHost(host.Name, host.Address, new MovePlanner(survey).Addresses, prepares, finishes), atOnce);

        Task EndpointAsync() =>
            EachAsync(stage, ofWorkers, step => new EndpointSteps(hosts, survey.Cluster!.Endpoints).RunAsync(step, cancel));

        Task AddOnsAsync(int atOnce) =>
            EachAsync(stage, atOnce, step => new AddOnSteps(addOns!, hosts, survey, plan, progress).RunAsync(step, cancel));

        Task ProvisionAsync(int atOnce, bool goesOn = false) =>
            hosts.ProvisionAsync(stage[0].Action, work => EachAsync(stage, atOnce, work, goesOn), cancel);
    }

    /// <param name="goesOn">Whether further hosts are begun after one has failed.</param>
    private async Task EachAsync(List<PlanStep> stage, int atOnce, Func<PlanStep, Task> work, bool goesOn = false)
    {
        var failures = new ConcurrentQueue<(string Host, Exception Error)>();
        await Parallel.ForEachAsync(stage, new ParallelOptions { MaxDegreeOfParallelism = atOnce }, async (step, _) =>
        {
            try
            {
                if (goesOn || failures.IsEmpty)
                    await progress.RunAsync(step.Host, step.Description, () => work(step));
            }
            catch (Exception failed) when (failed is ClusterException or IOException)
            {
                failures.Enqueue((step.Host, failed));
            }
        });
        if (failures.IsEmpty)
            return;
        var hint = failures
            .Select(f => f.Error is ClusterException { Hint: { } own } ? $"on {f.Host}: {own}; then " : null)
            .FirstOrDefault();
        throw new ClusterException(
            string.Join("\n  ", failures.Select(f => f.Host.Length == 0 ? f.Error.Message : $"{f.Host}: {f.Error.Message}")),
            cause: failures.First().Error
        )
        {
            Hint = $"{hint}run {survey.Maintenance?.Options.Command ?? "apply"} again: it goes on from here",
        };
    }

    private async Task UpdateKeysAsync(string host, CancellationToken cancel) =>
        await hosts[host].AskAsync(new TakeSharedKeys(await hosts[survey.DescribedBy!].AskAsync(new ReadSharedKeys(), cancel)), cancel);

    private async Task ForgetAsync(KnownHost known, CancellationToken cancel)
    {
        var answers = survey.Hosts.Concat(survey.Others).Any(host => host.Address == known.Address && host.Facts is not null);
        await hosts.ControlPlane.AskAsync(new ForgetHost(known, answers), cancel);
    }

    /// <summary>A control plane leaves the quorum by itself, and refuses if that would be its end.</summary>
    private async Task RemoveAsync(KnownHost known, CancellationToken cancel)
    {
        if (known.Node is { IsAlive: true })
            await hosts.ControlPlane.AskAsync(new DrainNode(known.Name, options.TurnFor(addOns?.File)), cancel);
        await hosts[known.Name].AskAsync(new ResetHost(Force: known.Member is { IsHealthy: false }), cancel);
        await ForgetAsync(known, cancel);
        await hosts.ReleaseAsync(known.Name, cancel);
    }

    private Task LabelAsync(List<PlanStep> stage, CancellationToken cancel)
    {
        var nodes = survey.Hosts.Where(host => stage.Exists(step => step.Host == host.Name)).ToDictionary(h => h.Name, h => h.Metadata);
        var all = stage is [var only] ? only : new("", StepAction.Label, $"Set the labels and taints of {stage.Count} nodes");
        return EachAsync([all], 1, _ => hosts.ControlPlane.AskAsync(new LabelNodes(nodes), cancel));
    }

    /// <summary>The first goes alone: it writes the schedule into the cluster, and a run that is killed finds the key there.</summary>
    private async Task ScheduleBackupsAsync(List<PlanStep> stage, CancellationToken cancel)
    {
        var setup = plan.Backups is { Key: null } keyless
            ? keyless with
            {
                Key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)),
            }
            : plan.Backups;
        await EachAsync(stage[..1], 1, ScheduleAsync);
        await EachAsync(stage[1..], stage.Count, ScheduleAsync);

        Task ScheduleAsync(PlanStep step) => hosts[step.Host].AskAsync(new ScheduleBackups(setup), cancel);
    }
}
