using Ballast.Admin.Hosts;
using Ballast.Backups;
using Ballast.Backups.Restore;
using Ballast.Drills.Checks;
using Ballast.Drills.Stages;

namespace Ballast.Drills.Scenarios;

internal sealed class BackupRestored()
    : Scenario(
        "backup-restored",
        "All control planes lose power and their etcd data. The cluster is restored from a backup taken seconds before."
    )
{
    internal override IReadOnlyList<Limit> Limits => [Measure.WritesBack.AtMost(60), ApplicationUnharmed, Measure.Recovery.AtMost(90)];

    internal override async Task PlayAsync(Stage stage)
    {
        var snapshot = NewFile(stage);
        var time = stage.Target.Time;
        // The backup comes from a follower, which may not have applied the very last writes yet.
        var safe = stage.Seen.Now;
        await stage.PauseAsync(1);
        stage.Print("take a backup");
        await new SnapshotSave(stage.Target.Etcd, time).RunAsync(snapshot, stage.Cancel);
        await stage.PauseAsync(1);

        stage.Seen.ExcuseRelists();
        await stage.PowerOffAsync([.. stage.Target.ControlPlanes.Union(stage.Target.Members)]);
        await LoseDataAsync(stage, snapshot, safe);
    }

    internal static string NewFile(Stage stage) =>
        Path.Combine(stage.Up.EtcdHosts.Folder, $"drill-{EtcdDataFolders.Moment(stage.Target.Time)}.db");

    /// <summary>The hosts must be off. The repair restores the snapshot, which has all writes up to <paramref name="safe"/>.</summary>
    internal static async Task LoseDataAsync(Stage stage, string snapshot, double safe)
    {
        var hosts = stage.Up.EtcdHosts;
        var time = stage.Target.Time;
        var name = Path.GetFileNameWithoutExtension(snapshot);
        stage.Seen.Undone = new(safe, stage.Seen.Now);
        stage.Fault("take away the data of every etcd member");
        stage.Repairs.Add($"restore {snapshot}", RestoreAsync);
        hosts.Journals.Announce(SnapshotRestore.Command, snapshot);
        foreach (var host in hosts.Hosts)
            EtcdDataFolders.Move(host.Paths.EtcdData, OldDataFolder(host));
        await stage.HoldAsync(seconds: 1);

        string OldDataFolder(Host host) => EtcdDataFolders.Beside(host.Paths, name);

        async Task RestoreAsync()
        {
            try
            {
                await new SnapshotRestore(hosts, stage, time).RunAsync(snapshot, _ => true, CancellationToken.None);
            }
            catch when (hosts.Journals.Unfinished is null)
            {
                // The hosts are started next, and must not form an empty cluster.
                foreach (var host in hosts.Hosts.Where(h => !EtcdDataFolders.HasData(h.Paths.EtcdData)))
                    EtcdDataFolders.Move(OldDataFolder(host), host.Paths.EtcdData);
                hosts.Journals.Withdraw();
                throw;
            }

            File.Delete(snapshot);
            foreach (var host in hosts.Hosts)
                Directory.Delete(OldDataFolder(host), recursive: true);
        }
    }
}
