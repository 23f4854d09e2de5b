using System.Text.Json.Nodes;
using Ballast.Admin;
using Ballast.Admin.Manifests;
using Ballast.Backups.ChangeLogs;
using Ballast.Backups.ChangeLogs.Recording;
using Ballast.Backups.Targets;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Backups.Tests.ChangeLogs;

public sealed class RecorderTests : LoggedEtcd
{
    [Fact]
    public async Task There_is_no_gap_although_the_leader_changes_and_etcd_compacts_while_the_target_is_away()
    {
        await BackUpAsync();
        await using (await RunAsync("a"))
        {
            await LogAsync("pods/1");
            IsTargetAway = true;
            await Etcd.KeyValues.CompactAsync(await LogAsync("pods/2", folder: "a"), Cancel);
            await LogAsync("pods/3", folder: "a");
        }
        await PutAsync("pods/4", "");
        await using var standby = await RunAsync("a", leads: false);
        await using var leader = await RunAsync("b");
        await Etcd.KeyValues.CompactAsync(await LogAsync("pods/5", folder: "b"), Cancel);
        IsTargetAway = false;
        await UntilAsync(() => Task.FromResult(Directory.GetFiles(PathOf("a")) is [] && Directory.GetFiles(PathOf("b")) is []));

        Assert.Equal("1 2 3 4 5", await PodsAsync(RecoveryTarget.Latest));
        Assert.Equal([false, false, false, true, false], (await ChangesAsync()).Select(change => change.IsLate));
    }

    [Fact]
    public async Task There_is_no_gap_if_the_target_looks_empty_to_a_new_leader()
    {
        await BackUpAsync();
        await using (await RunAsync("a"))
            await LogAsync("pods/1");
        await PutAsync("pods/2", "");
        Directory.Move(PathOf("target"), PathOf("unmounted"));
        await File.WriteAllTextAsync(PathOf("target"), "", Cancel);
        await using var leader = await RunAsync("b");
        IsTargetAway = true;
        await LogAsync("pods/3", folder: "b");
        File.Delete(PathOf("target"));
        Directory.Move(PathOf("unmounted"), PathOf("target"));
        IsTargetAway = false;
        await LogAsync("pods/4");

        Assert.Equal("1 2 3 4", await PodsAsync(RecoveryTarget.Latest));
    }

    [Fact]
    public async Task A_leader_that_starts_while_the_target_is_away_does_not_record_all_of_etcds_history_again()
    {
        await BackUpAsync();
        long old;
        await using (await RunAsync("a", checkpoints: true))
        {
            old = await LogAsync("pods/1");
            await UntilAsync(async () => await new Checkpoint(Etcd.KeyValues, "/registry", Uid).ReadAsync(Cancel) >= old);
        }
        await PutAsync("pods/2", "");
        IsTargetAway = true;
        await using var leader = await RunAsync("b");
        await LogAsync("pods/3", folder: "b");

        using var spool = new FolderTarget(PathOf("b"), null);
        Assert.InRange(Segment.Among(await spool.ListAsync(Cancel))[0].First, old + 1, long.MaxValue);
        IsTargetAway = false;
        await LogAsync("pods/4");
        Assert.Equal("1 2 3 4", await PodsAsync(RecoveryTarget.Latest));
    }

    [Fact]
    public async Task Files_that_cannot_be_deleted_are_not_listed_again_until_they_can()
    {
        await BackUpAsync();
        var start = DateTimeOffset.UtcNow.AddHours(-3);
        List<Segment> merged = [.. Enumerable.Range(0, 20).Select(i => Of(60 * i, 60)), Of(1300, 60)];
        foreach (var segment in merged.Concat(Enumerable.Range(0, 1200).Select(i => Of(i, 1))))
            await File.WriteAllTextAsync(PathOf($"target/{segment.Name}"), "", Cancel);
        RefusesDeletions = true;

        await Assert.ThrowsAsync<ClusterException>(WhySnapshotAsync);
        // A host returns with what fills the gap.
        merged.Insert(20, Of(1200, 100));
        await File.WriteAllTextAsync(PathOf($"target/{merged[20].Name}"), "", Cancel);

        var log = await OpenAsync();
        Assert.Equal(merged.Select(segment => segment.Name), Assert.Single(log.Runs).Segments.Select(segment => segment.Name));
        Assert.InRange(log.Segments.Count, merged.Count, merged.Count + 60);
        RefusesDeletions = false;
        await WhySnapshotAsync();
        await WhySnapshotAsync();
        Assert.Equal(merged.Count, Directory.GetFiles(PathOf("target"), "changes-*").Length);

        Segment Of(int before, int count) =>
            new(
                Segment.ClusterOf(Uid),
                Store.RequireKey().Id,
                before + 1,
                before + count,
                start.AddSeconds(5 * before),
                start.AddSeconds(5 * (before + count) - 1)
            );
    }

    [Fact]
    public async Task A_cluster_whose_namespaces_are_encrypted_is_known_once_the_API_has_been_asked()
    {
        await PutAsync("namespaces/kube-system", "k8s:enc:aescbc:v1:key1:...");
        Assert.Null(await OwnerAsync());

        await SystemNamespace.RememberAsync(
            Etcd.KeyValues,
            "/registry",
            () => Task.FromResult<JsonObject?>(new() { ["metadata"] = new JsonObject { ["uid"] = Uid } }),
            Cancel
        );
        Assert.Equal(Uid, await OwnerAsync());

        // Another cluster is made in the same etcd.
        await DeleteAsync("namespaces/kube-system");
        await PutAsync("namespaces/kube-system", "k8s:enc:aescbc:v1:key1:...");
        Assert.Null(await OwnerAsync());

        async Task<string?> OwnerAsync() => (await BackupOwner.ReadAsync(Etcd.KeyValues, "/registry", Cancel)).Uid;
    }

    [Fact]
    public async Task What_etcd_has_compacted_is_named_and_a_snapshot_is_asked_for()
    {
        await BackUpAsync();
        await using (await RunAsync())
            await LogAsync("pods/1");
        Assert.Null(await WhySnapshotAsync());
        await PutAsync("pods/2", "");
        await Etcd.KeyValues.CompactAsync(await PutAsync("pods/3", ""), Cancel);
        await using var leader = await RunAsync();
        await LogAsync("pods/4");

        Assert.StartsWith("ChangeLogGap: the change log lacks revisions 4 to 5", Assert.Single(Warnings), StringComparison.Ordinal);
        Assert.Equal("the change log goes on only at revision 6", await WhySnapshotAsync());
        await BackUpAsync();
        await LogAsync("pods/5");
        Assert.Null(await WhySnapshotAsync());
        Assert.Equal("1 2 3 4 5", await PodsAsync(RecoveryTarget.Latest));
        Assert.Equal(2, (await PointInTime.WindowsAsync(Store, await Store.ListAsync(Cancel), Cancel)).Windows.Count);
    }

    [Fact]
    public async Task A_full_spool_grows_no_more_and_the_log_catches_up_afterwards()
    {
        await BackUpAsync();
        await using var leader = await RunAsync(spoolBytes: 1);
        // The first segment, of what etcd had already, would fill the spool.
        await LogAsync("start");
        await UntilAsync(() => Task.FromResult(Directory.GetFiles(PathOf("a")) is []));
        Warnings.Clear();
        IsTargetAway = true;
        await LogAsync("pods/1", folder: "a");
        await PutAsync("pods/2", "");
        await UntilAsync(() => Task.FromResult(Warnings.Count(warning => warning.Contains("is full", StringComparison.Ordinal)) > 3));
        Assert.Single(Directory.GetFiles(PathOf("a")));

        IsTargetAway = false;
        await LogAsync("pods/3");
        Assert.Equal("1 2 3", await PodsAsync(RecoveryTarget.Latest));
    }

    [Fact]
    public async Task A_new_key_gets_a_snapshot_of_its_own()
    {
        await BackUpAsync();
        await using var leader = await RunAsync();
        await LogAsync("under-the-old-key");
        await NewKeyAsync(keepsOld: false);
        await LogAsync("pods/1");

        Assert.Equal("the change log has a new key", await WhySnapshotAsync());
        await BackUpAsync();
        await LogAsync("pods/2");
        Assert.Equal("1 2", await PodsAsync(RecoveryTarget.Latest));
    }

    [Fact]
    public async Task An_etcd_that_has_gone_back_never_continues_the_old_log()
    {
        var key = Store.RequireKey();
        var old = new Segment(Segment.ClusterOf(Uid), key.Id, 1000, 2000, DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch);
        await Store.Target.WriteAsync(old.Name, old.Seal([], key), Cancel);
        await using var leader = await RunAsync();
        var owner = await BackupOwner.ReadAsync(Etcd.KeyValues, "/registry", Cancel);
        await UntilAsync(async () =>
            await PutAsync("pods/1", "") > 0 && (await ChangeLog.OpenAsync(Store.Target, owner.Uid, Cancel)).Runs is [_]
        );

        Assert.NotEqual(Uid, owner.Uid);
        Assert.Equal(old.Name, Assert.Single((await OpenAsync()).Segments).Name);
    }

    [Fact]
    public async Task Of_leases_it_has_new_holders_and_no_heartbeats()
    {
        await using var leader = await RunAsync();
        foreach (var (renewal, holder) in "aaabbb".Index())
            await PutAsync("leases/ns/l", $$$"""{"spec":{"holderIdentity":"{{{holder}}}","renewTime":"{{{renewal}}}"}}""");
        await PutAsync("masterleases/10.0.0.1", "");
        await DeleteAsync("leases/ns/l");
        await LogAsync("end");

        Assert.Equal(
            ["leases/ns/l 1", "leases/ns/l 4", "leases/ns/l 0", "end 1"],
            (await ChangesAsync()).Select(c => $"{c.Key} {c.Version}")
        );
    }

    private async Task<List<Change>> ChangesAsync() =>
        await (await OpenAsync()).ReadAsync(after: 2, long.MaxValue, Store.RequireKey(), Cancel).ToListAsync(Cancel);

    private async Task<string?> WhySnapshotAsync()
    {
        var keeper = new ChangeLogKeeper(Store, ChangeLogSettings.Default, TimeProvider.System, NullLogger.Instance);
        var backups = await Store.ListAsync(Cancel);
        keeper.WhySnapshot(backups);
        await keeper.SurveyAsync(Cancel);
        return keeper.WhySnapshot(backups);
    }
}
