using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup;
using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Apply.Machines;
using Ballast.Apply.Plans;
using Ballast.Apply.Steps;
using Ballast.Client;
using Ballast.Client.Remediation;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Apply.Maintenance;

/// <summary>
/// Patches and reboots hosts. The cluster's <see cref="MaintenanceRecord"/> says how far each is before anything is done to it, so any
/// machine can go on after a killed run. A host's own shutdown hands over its leases, etcd's leadership and the virtual address.
/// </summary>
internal sealed class MaintenanceRun(
    ApiClient api,
    ClusterMachines machines,
    ProgramPackage package,
    Survey survey,
    TurnOptions turns,
    IApplyProgress progress,
    TimeProvider time
)
{
    private static readonly TimeSpan UntilSpare = TimeSpan.FromMinutes(2);

    private readonly MaintenanceOptions _options = survey.Maintenance!.Options;
    private readonly ControlPlaneAgents _planes = new(machines, survey, progress, time);
    private MaintenanceRecord? _record = survey.Maintenance.Record;

    /// <summary>Records the plan, unless it goes on with an earlier one.</summary>
    public async Task BeginAsync(Plan plan, CancellationToken cancel)
    {
        var hosts = plan
            .Steps.Select(step => step.Maintenance)
            .OfType<HostWork>()
            .ToDictionary(work => work.Host.Name, work => new HostProgress(work.Reboots));
        var asked = new MaintenancePlanner(survey).Hosts.Select(host => host.Name);
        if (hosts.Count > 0)
            _record ??= await MaintenanceRecord.BeginAsync(api, _options.Command, hosts, asked, cancel);
    }

    /// <summary>Hosts that have left the file are forgotten with the record.</summary>
    public Task EndAsync(CancellationToken cancel) => MaintenanceRecord.DeleteAsync(api, cancel);

    public Task RunAsync(HostWork work, CancellationToken cancel) =>
        ApiFailures.TranslateAsync(async () =>
        {
            await (work.Reboots ? RebootAsync(work, cancel) : PatchInServiceAsync(work, cancel));
            await MaintenanceRecord.NoteAsync(api, work.Host.Name, null, cancel);
            return true;
        });

    public async Task AbortAsync(CancellationToken cancel)
    {
        foreach (var host in _record!.Left.Where(host => host.Value.IsBegun).Select(host => host.Key))
        {
            await TurnOf(host).ReturnAsync(cancel);
            await RemediationLog.ChangeAsync(api, log => log.WithRebooting(host, null), cancel);
            if (_record.Left[host].Boot is not null && survey.Hosts.FirstOrDefault(other => other.Name == host) is { } silenced)
                await _planes.SilenceAsync(silenced, null, cancel);
        }
    }

    private async Task PatchInServiceAsync(HostWork work, CancellationToken cancel)
    {
        await RequireSpareAsync(work, cancel);
        if (await machines[work.Host.Name].AskAsync(new InstallUpdates(work.Updates), cancel) is [_, ..] reason)
            progress.Warn(work.Host.Name, $"it now needs a reboot for {reason}, which was not in the plan: run patch again");
        if (await _planes.ObjectionAsync(work.Host, HostVerdict.Healthy, UntilSpare, cancel) is { } problem)
            throw new ClusterException($"it is not healthy after its updates: {problem}");
    }

    private async Task RebootAsync(HostWork work, CancellationToken cancel)
    {
        var host = work.Host;
        var boot = _record!.Left[work.Host.Name].Boot;
        // A killed run may have recorded the boot, and not ended it.
        var isEnded = boot is not null && await TryReadBootAsync(host, cancel) != boot;
        if (!isEnded)
        {
            await RequireSpareAsync(work, cancel);
            await MaintenanceRecord.NoteAsync(api, host.Name, new(Reboots: true, IsBegun: true, boot), cancel);
        }
        await (host.IsNode ? TurnOf(host.Name).RunAsync(ActAsync, cancel, isDrained: isEnded) : ActAsync());

        async Task ActAsync()
        {
            var ended = isEnded ? boot! : await EndBootAsync(work, cancel);
            await progress.RunAsync(host.Name, "Wait until it is back", () => AwaitReturnAsync(host, ended, cancel));
            await ExpectAsync(host, absence: null, cancel);
        }
    }

    /// <returns>The boot that it has been told to end.</returns>
    private async Task<string> EndBootAsync(HostWork work, CancellationToken cancel)
    {
        var host = work.Host;
        var machine = machines[work.Host.Name];
        if (work.Updates.Updates.Count > 0)
            await progress.RunAsync(host.Name, "Install the updates", () => machine.AskAsync(new InstallUpdates(work.Updates), cancel));
        await machine.AskAsync(new AwaitPackages(), cancel);
        // That may have taken long enough for another host to fail.
        if (host.Role != ClusterFileRole.Worker)
            await RequireSpareAsync(work, cancel);
        var boot = _record!.Left[host.Name].Boot
            ?? await BootId.ReadAsync(machine, cancel)
            ?? throw new ClusterException("somebody else is shutting it down");
        await ExpectAsync(host, _options.Timeout, cancel);
        await MaintenanceRecord.NoteAsync(api, host.Name, new(Reboots: true, IsBegun: true, boot), cancel);
        if (await BootId.EndAsync(machine, boot, cancel) is not { } refusal)
            return boot;
        // It stays up, perhaps for hours, so it goes back into service.
        await TurnOf(host.Name).ReturnAsync(cancel);
        await ExpectAsync(host, absence: null, cancel);
        await MaintenanceRecord.NoteAsync(api, host.Name, new(Reboots: true), cancel);
        throw new ClusterException($"it refuses to reboot ({refusal}); look for an inhibitor on it: systemd-inhibit --list");
    }

    private async Task RequireSpareAsync(HostWork work, CancellationToken cancel)
    {
        if (
            await _planes.ObjectionAsync(work.Host, work.IsOutage ? HostVerdict.Working : HostVerdict.Spare, UntilSpare, cancel) is
            { } objection
        )
            throw new ClusterException(objection);
    }

    private async Task AwaitReturnAsync(SurveyedHost host, string boot, CancellationToken cancel)
    {
        var poll = new Poll(TimeSpan.FromSeconds(1), _options.Timeout, time);
        var now = await poll.ReadUntilAsync(() => TryReadBootAsync(host, cancel), found => found is not null && found != boot, cancel);
        if (now is null || now == boot)
            throw Overdue(now is null ? "it does not answer over SSH" : "it has not shut down; see on it: systemd-inhibit --list");
        // It may have been away when this run began.
        await machines[host.Name].Installation.PrepareAsync(package, upload => upload(), cancel);
        _planes.NoteBack(host.Name);
        await RequireHealthyAsync();
        if (!host.IsNode)
            return;
        if (!await TurnOf(host.Name).AwaitHeartbeatAsync(poll.Remaining, cancel))
            throw Overdue("its kubelet does not renew its Lease");
        await RequireHealthyAsync();

        async Task RequireHealthyAsync()
        {
            if (await _planes.ObjectionAsync(host, HostVerdict.Healthy, poll.Remaining, cancel) is { } problem)
                throw Overdue(problem);
        }

        ClusterException Overdue(string why) => new($"it is not back {poll.Within}: {why}");
    }

    private async Task<string?> TryReadBootAsync(SurveyedHost host, CancellationToken cancel)
    {
        try
        {
            return await BootId.ReadAsync(machines[host.Name], cancel);
        }
        catch (IOException)
        {
            return null; // It is down, or does not take logins yet.
        }
    }

    /// <summary>Tells the alerts and the self-healing for how long a host will be away; null if it is back.</summary>
    private async Task ExpectAsync(SurveyedHost host, TimeSpan? absence, CancellationToken cancel)
    {
        await _planes.SilenceAsync(host, absence, cancel);
        await RemediationLog.ChangeAsync(api, log => log.WithRebooting(host.Name, _planes.Now + absence), cancel);
    }

    private HostTurn TurnOf(string node) =>
        new(api, node, turns, new ProgressSteps(progress, node), time)
        {
            IsReboot = true,
            Since = _record!.Since,
            Leaves = [.. survey.Maintenance!.Pods.Where(pinned => !pinned.HasController).Select(pinned => pinned.Name)],
        };
}
