using System.Security.Cryptography;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.Admin.Status;
using Ballast.Backups;
using Ballast.Backups.Schedules;
using Ballast.Backups.Targets;
using Ballast.ComponentBase.Linux;
using Ballast.Drills.Checks;
using Ballast.Drills.Stages;

namespace Ballast.Drills.Scenarios;

internal sealed class BackupDamaged()
    : Scenario(
        "backup-damaged",
        "The only scheduled backup is damaged. Its next proof has to fail. Once it is deleted, a new backup is taken and proven."
    )
{
    /// <summary>The missed run is made up for at once, and no other interferes.</summary>
    private const string Yearly = "0 0 1 1 *";

    private static readonly Limit Found = Measure.Until("damage found", "the backup had failed its proof").AtMost(15);

    internal override IReadOnlyList<Limit> Limits => [Found, NothingFails, Measure.ApiStall.AtMost(3), LeadersStay, ApplicationUnharmed];

    internal override async Task PlayAsync(Stage stage)
    {
        var folder = Path.Combine(stage.Up.EtcdHosts.Folder, "drill-backups");
        await ScheduleAsync(stage, folder);
        using var target = BackupTarget.Open(folder, s3Credentials: null);
        var store = new BackupStore(target, stage.Target.Time);
        await stage.UntilAsync("a backup is proven", IsProvenAsync);
        await stage.Target.Cluster.UpdateMonitoringAsync(stage, stage.Cancel);
        await stage.SettleAsync();
        var backup = (await store.ListAsync(stage.Cancel))[^1].Backup;

        stage.Fault($"damage {backup.Name}, and delete its proof");
        await File.AppendAllTextAsync(Path.Combine(folder, backup.Snapshot.File), "damage", stage.Cancel);
        await target.DeleteAsync(Backup.ProofOf(backup.Name), stage.Cancel);
        stage.Repairs.Add($"delete {backup.Name}", () => Array.ForEach(Directory.GetFiles(folder, $"{backup.Name}*"), File.Delete));
        await StartRoundAsync(stage);
        await stage.ExpectAsync(Found, async cancel => await store.ListAsync(cancel) is [{ Proof.Proven: false }]);
        await stage.HoldAsync(seconds: 20);

        await stage.RepairAsync();
        await StartRoundAsync(stage);
        await stage.UntilAsync("a new backup is proven", IsProvenAsync);
        // The new backup has to be what ends the alerts, and not the removal of the schedule.
        await stage.PauseAsync(10);

        async Task<bool> IsProvenAsync(CancellationToken cancel) => await store.ListAsync(cancel) is [.., { Proven: true }];
    }

    /// <summary>Completes when the log has a proven backup to begin with.</summary>
    internal static async Task<BackupStore> StartChangeLogAsync(Stage stage)
    {
        var folder = Path.Combine(stage.Up.EtcdHosts.Folder, "drill-backups");
        await ScheduleAsync(stage, folder, ChangeLogSettings.Default);
        var store = new BackupStore(BackupTarget.Open(folder, s3Credentials: null), stage.Target.Time)
        {
            KeyFile = Path.Combine(folder, "key"),
        };
        await stage.UntilAsync("a backup is proven", async cancel => await store.ListAsync(cancel) is [.., { Proven: true }]);
        await stage.SettleAsync();
        return store;
    }

    /// <param name="targetOf">Gives each control plane a folder of its own, below <paramref name="folder"/>.</param>
    internal static async Task ScheduleAsync(
        Stage stage,
        string folder,
        ChangeLogSettings? changeLog = null,
        Func<Host, string>? targetOf = null
    )
    {
        var backups = new ScheduledBackups(stage.Up, stage.Target.Time) { TargetOf = targetOf };
        Stage.Require(await backups.FindAsync(stage.Cancel) is null, "backups are scheduled, and a drill never damages real ones");
        if (Directory.Exists(folder))
            Directory.Delete(folder, recursive: true);
        AtomicFile.Folder(folder);
        stage.Cleanups.Add("remove the schedule and its backups", async () =>
        {
            await backups.RemoveAsync(CancellationToken.None);
            await stage.Target.Cluster.UpdateMonitoringAsync(stage, CancellationToken.None);
            await stage.InsistAsync(async cancel =>
                (await stage.Target.StatusAsync(cancel)).Hosts.Any(host => host.Runs(BackupSettings.Component))
                    ? "a backup controller still runs"
                    : null
            );
            Directory.Delete(folder, recursive: true);
        });

        stage.Print($"schedule backups to {folder}");
        var key = Path.Combine(folder, "key");
        AtomicFile.Write(key, Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)), AtomicFile.Secret);
        foreach (var host in targetOf is null ? [] : stage.Up.Hosts.Where(h => h.IsControlPlane))
            AtomicFile.Folder(targetOf!(host.Host));
        var settings = new BackupSettings(Yearly, Keep: 1, folder) { ChangeLog = changeLog, OnEveryControlPlane = targetOf is not null };
        await backups.ApplyAsync(settings, key, s3Credentials: null, stage.Cancel);
    }

    /// <summary>A new leader begins by taking the backup that is missing, and by proving those without a proof.</summary>
    private static async Task StartRoundAsync(Stage stage)
    {
        string? leader = null;
        await stage.UntilAsync("a backup controller leads", async cancel =>
            (leader = FailureBudget.Leader(await stage.Target.StatusAsync(cancel), BackupSettings.Component)) is not null
        );
        await stage.EndAsync(BackupSettings.Component, stage.Pick([leader!]), ComponentSignal.Stop);
    }
}
