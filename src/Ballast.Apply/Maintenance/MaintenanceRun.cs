using Ballast.Admin;
using Ballast.Admin.Configuration;
using Ballast.Admin.Rollouts;
using Ballast.Admin.Setup;
using Ballast.Apply.Agent;
using Ballast.Apply.Facts;
using Ballast.Apply.Machines;
using Ballast.Apply.Plans;
using Ballast.Client;
using Ballast.Client.Remediation;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Apply.Maintenance;

/// <summary>
/// Patches and reboots hosts. The cluster's <see cref="MaintenanceRecord"/> says how far each is before anything is done to it, so any
/// machine can go on after a killed run. A host's own shutdown hands over its leases, etcd's leadership and the virtual address.
/// </summary>
internal sealed class MaintenanceRun(ApiClient api, Fleet fleet, Survey survey, IApplyProgress progress, TimeProvider time)
{
    private static readonly TimeSpan UntilSpare = TimeSpan.FromMinutes(2);

    private readonly MaintenanceOptions _options = survey.Maintenance!.Options;
    private readonly ControlPlaneAgents _planes = new(fleet, survey, progress, time);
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
            await ReturnAsync(host, cancel);
            if (_record.Left[host].Boot is not null && survey.Hosts.FirstOrDefault(other => other.Name == host) is { } silenced)
                await _planes.SilenceAsync(silenced, null, cancel);
        }
    }

    private async Task PatchInServiceAsync(HostWork work, CancellationToken cancel)
    {
        await RequireSpareAsync(work, cancel);
        if (await fleet[work.Host.Name].Machine.AskAsync(new InstallUpdates(work.Updates), cancel) is [_, ..] reason)
            progress.Warn(work.Host.Name, $"it now needs a reboot for {reason}, which was not in the plan: run patch again");
        if (await _planes.ObjectionAsync(work.Host, HostVerdict.Healthy, UntilSpare, cancel) is { } illness)
            throw new ClusterException($"it is not healthy after its updates: {illness}");
    }

    private async Task RebootAsync(HostWork work, CancellationToken cancel)
    {
        var (host, machine) = (work.Host, fleet[work.Host.Name].Machine.Host);
        var boot = _record!.Left[host.Name].Boot;
        // A killed run may have recorded the boot, and not ended it.
        if (boot is null || await TryReadBootAsync(host, cancel) == boot)
        {
            await PrepareAsync(work, cancel);
            boot ??= await BootId.ReadAsync(machine, cancel) ?? throw new ClusterException("somebody else is shutting it down");
            await _planes.SilenceAsync(host, _options.Timeout, cancel);
            await RemediationLog.ChangeAsync(api, log => log.WithRebooting(host.Name, _planes.Now + _options.Timeout), cancel);
            await MaintenanceRecord.NoteAsync(api, host.Name, new(Reboots: true, IsBegun: true, boot), cancel);
            if (await BootId.EndAsync(machine, boot, cancel) is { } refusal)
            {
                // It stays up, perhaps for hours, so it goes back into service.
                await ReturnAsync(host.Name, cancel);
                await _planes.SilenceAsync(host, null, cancel);
                await MaintenanceRecord.NoteAsync(api, host.Name, new(Reboots: true), cancel);
                throw new ClusterException($"it refuses to reboot ({refusal}); look for an inhibitor on it: systemd-inhibit --list");
            }
        }
        await progress.RunAsync(host.Name, "Wait until it is back", () => AwaitReturnAsync(host, boot, cancel));
        await ReturnAsync(host.Name, cancel);
        await _planes.SilenceAsync(host, null, cancel);
    }

    private async Task PrepareAsync(HostWork work, CancellationToken cancel)
    {
        var (host, node) = (work.Host, new NodeMaintenance(api, work.Host.Name, time));
        await RequireSpareAsync(work, cancel);
        // A node that is cordoned already may be the very one that those replicas wait for.
        if (host.IsNode && !_record!.Left[host.Name].IsBegun && await node.AwaitReplicasAsync(_record.Since, cancel) is { } late)
            progress.Warn(host.Name, late);
        await MaintenanceRecord.NoteAsync(api, host.Name, _record!.Left[host.Name] with { Reboots = true, IsBegun = true }, cancel);
        string[] staying = [.. survey.Maintenance!.Pods.Where(pinned => !pinned.HasController).Select(pinned => pinned.Name)];
        if (host.IsNode)
            await progress.RunAsync(host.Name, "Drain", () => node.DrainAsync(staying, _options.DrainTimeout, cancel));
        if (work.Updates.Updates.Count > 0)
            await progress.RunAsync(host.Name, "Install the updates", () =>
                fleet[host.Name].Machine.AskAsync(new InstallUpdates(work.Updates), cancel)
            );
        await fleet[host.Name].Machine.AskAsync(new AwaitPackages(), cancel);
        // That may have taken long enough for another host to fail.
        if (host.Role != ClusterFileRole.Worker)
            await RequireSpareAsync(work, cancel);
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
        string? now = null;
        if (!await poll.UntilAsync(async () => (now = await TryReadBootAsync(host, cancel)) is not null && now != boot, cancel))
            throw Overdue(now is null ? "it does not answer over SSH" : "it has not shut down; see on it: systemd-inhibit --list");
        // It may have been away when this run began.
        await fleet[host.Name].Installation.PrepareAsync(upload => upload(), cancel);
        _planes.NoteBack(host.Name);
        await RequireHealthyAsync();
        if (!host.IsNode)
            return;
        if (!await new NodeMaintenance(api, host.Name, time).AwaitHeartbeatAsync(poll.Remaining, cancel))
            throw Overdue("its kubelet does not renew its Lease");
        await RequireHealthyAsync();
        if (await new NodeMaintenance(api, host.Name, time).AwaitDaemonsAsync(cancel) is { } pod)
            progress.Warn(host.Name, $"the pod {pod} of a DaemonSet is not ready");

        async Task RequireHealthyAsync()
        {
            if (await _planes.ObjectionAsync(host, HostVerdict.Healthy, poll.Remaining, cancel) is { } illness)
                throw Overdue(illness);
        }

        ClusterException Overdue(string why) => new($"it is not back {poll.Within}: {why}");
    }

    private async Task<string?> TryReadBootAsync(SurveyedHost host, CancellationToken cancel)
    {
        try
        {
            return await BootId.ReadAsync(fleet[host.Name].Machine.Host, cancel);
        }
        catch (IOException)
        {
            return null; // It is down, or does not take logins yet.
        }
    }

    private async Task ReturnAsync(string host, CancellationToken cancel)
    {
        if (await new NodeMaintenance(api, host, time).ReturnAsync(cancel) is [_, ..] remark)
            progress.Warn(host, remark);
        await RemediationLog.ChangeAsync(api, log => log.WithRebooting(host, null), cancel);
    }
}
