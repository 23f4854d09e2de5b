using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Admin.Jobs;
using Ballast.Admin.Manifests;
using Ballast.Admin.Setup;
using Ballast.Apply.Facts;
using Ballast.Apply.Machines;
using Ballast.Backups;
using Ballast.Backups.Schedules;
using Ballast.Backups.Targets;
using Ballast.Client;
using Ballast.Client.Remediation;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Apply.Agent;

/// <summary>What <c>etcd snapshot schedule</c> does on this control plane.</summary>
/// <param name="Setup">Null to stop taking backups.</param>
internal sealed record ScheduleBackups(BackupSetup? Setup) : Request<bool>
{
    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        var host = new MachineHostSet(agent.Paths, agent.Program, agent.Time, agent.Kubeconfig);
        var schedule = new ScheduledBackups(host, agent.Time);
        if (Setup is null)
            return await schedule.RemoveAsync(cancel);
        var scratch = Path.Join(agent.Paths.Root, Machine.Scratch);
        var key = Path.Combine(scratch, "backup.key");
        var credentials = Path.Combine(scratch, "s3-credentials");
        try
        {
            AtomicFile.Write(key, Setup.Key + "\n", AtomicFile.Secret);
            AtomicFile.Write(credentials, Setup.S3Credentials + "\n", AtomicFile.Secret);
            return await schedule.ApplyAsync(Setup.Settings, key, Setup.S3Credentials is null ? null : credentials, cancel) is [_, ..];
        }
        finally
        {
            File.Delete(key);
            File.Delete(credentials);
        }
    }
}

/// <summary>Waits until this control plane sees a backup of this cluster that was restored.</summary>
internal sealed record AwaitBackup(TimeSpan Timeout) : Request<BackupVerdict>
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(500);

    protected override async Task<BackupVerdict> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        var settings = BackupSettings.Find(agent.Paths) ?? throw new ClusterException("this control plane takes no backups");
        using var target = BackupTarget.Open(settings.Target, new HostBackups(agent.Paths).S3CredentialsFile, agent.Paths);
        var store = new BackupStore(target, agent.Time);
        var poll = new Poll(PollEvery, Timeout, agent.Time);
        var owner = await BackupOwner.OfAsync(agent.Paths, TimeSpan.FromSeconds(10), agent.Time, cancel);
        do
        {
            var stored = await store.ListAsync(owner, cancel);
            if (stored.LastOrDefault(backup => backup.Proof is not null) is { } last)
                return last.Proven
                    ? new(last.Name, null)
                    : new(null, $"the backup {last.Name} could not be restored: {last.Proof!.Reason}");
            if (stored.Count > 0 && await DeferredProofAsync(agent, settings, cancel) is { } deferred)
                return new(null, null) { Warning = $"{stored[^1].Name} is not proven yet: {deferred.Reason}; try: {deferred.Remedy}" };
        } while (await poll.NextAsync(cancel));
        return new(null, $"no backup in {settings.Target} is proven yet: see ballast logs backup-controller");
    }

    private static async Task<DeferredJob?> DeferredProofAsync(HostAgent agent, BackupSettings settings, CancellationToken cancel)
    {
        using var api = ClientFactory.Create(agent.AdminKubeconfig, "ballast");
        var log = await ApiFailures.TranslateAsync(() => RemediationLog.ReadAsync(api, cancel));
        return log.DeferredAt(agent.Time.GetUtcNow())
            .FirstOrDefault(job => job.Kind == Job.Proof && (!settings.OnEveryControlPlane || job.Host == HostIdentity.Name(agent.Paths)));
    }
}

/// <param name="Proven">The name of the newest backup with a verdict, if that is good.</param>
/// <param name="Problem">Otherwise, what is wrong.</param>
internal sealed record BackupVerdict(string? Proven, string? Problem)
{
    /// <summary>A backup is there, and its proof is put off. The cluster is as the file says, so that is no failure.</summary>
    public string? Warning { get; init; }
}
