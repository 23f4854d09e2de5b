using System.Text;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.SelfRepair;
using Ballast.ComponentBase.Linux;
using Ballast.Testing;

namespace Ballast.Admin.Tests.SelfRepair;

/// <summary>Against the installed etcd, which dies of real damage.</summary>
public sealed class MemberRepairTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_member_without_data_never_starts_and_is_replaced_once_that_is_allowed_and_safe()
    {
        await using var quorum = await KeptQuorum.StartAsync();
        var (host, other) = (quorum.Hosts[0], quorum.Hosts[1]);
        var (ids, starts) = (await IdsAsync(quorum), host.Starts);
        await other.HoldAsync();
        await host.WhileDownAsync(() => Directory.Delete(host.Paths.EtcdData, recursive: true));

        await RefusedAsync(host, "no other member answers and knows a leader");
        other.Release();
        quorum.IsPaused = true;
        await RefusedAsync(host, "paused");
        quorum.IsPaused = false;
        var record = MemberRecord.Find(host.Paths)!;
        (record with { Mount = "/data" }).KeepOn(host.Paths);
        await RefusedAsync(host, "was on the mount /data");
        (record with { Cluster = "1" }).KeepOn(host.Paths);
        await RefusedAsync(host, "of another cluster");
        Assert.Equal(starts, host.Starts);
        Assert.Equal(ids, await IdsAsync(quorum));
        Assert.Empty(quorum.Counted);

        record.KeepOn(host.Paths);
        await quorum.ReplacedAsync(host);
        Assert.EndsWith("of h1 is replaced: its data is gone", Assert.Single(quorum.Counted).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_only_member_does_not_found_a_new_cluster()
    {
        await using var quorum = await KeptQuorum.StartAsync(members: 1);
        var host = quorum.Hosts[0];
        await host.WhileDownAsync(() => Directory.Delete(host.Data, recursive: true));

        await RefusedAsync(host, "it is the only member");
        await Task.Delay(TimeSpan.FromSeconds(2), Cancel);
        Assert.False(Directory.Exists(host.Data));
    }

    [Fact]
    public async Task A_member_that_is_misconfigured_or_was_removed_is_left_alone()
    {
        await using var quorum = await KeptQuorum.StartAsync();
        var host = await quorum.FollowerAsync();
        var (ids, manifest, starts) = (await IdsAsync(quorum), host.Paths.Manifest("etcd"), host.Starts);
        var good = await File.ReadAllTextAsync(manifest, Cancel);

        AtomicFile.Write(manifest, good.Replace("--pre-vote", "--no-such-flag", StringComparison.Ordinal), AtomicFile.Secret);
        await KeptQuorum.UntilAsync(() => Task.FromResult(host.Starts > starts + 2 ? null : "it does not crash"));
        Assert.Null(await host.RoundAsync(Cancel));
        AtomicFile.Write(manifest, good.Replace("/var/lib/etcd", "/var/lib/typo", StringComparison.Ordinal), AtomicFile.Secret);
        await RefusedAsync(host, "the manifest does not keep all data");
        Assert.Equal(ids, await IdsAsync(quorum));

        await new EtcdMembership(quorum.Etcd, TimeProvider.System).RemoveAsync(host.Host.Name, Cancel);
        Directory.Delete(host.Data, recursive: true);
        AtomicFile.Write(manifest, good, AtomicFile.Secret);
        await RefusedAsync(host, "somebody has removed the member");
        await new EtcdMembership(quorum.Etcd, TimeProvider.System).AddAsync(ClusterEtcd.PeerUrlOf(host.Host), Cancel);
        await RefusedAsync(host, "the manifest would found a new cluster");
        Assert.Empty(quorum.Counted);
    }

    [Theory]
    [InlineData("pages", "its database is damaged")]
    [InlineData("cut off", "its database is damaged")]
    [InlineData("log", "its write-ahead log is damaged")]
    [InlineData("value", "its keys differ from those of the other members")]
    public async Task A_damaged_member_is_replaced_and_its_data_is_set_aside(string damage, string reason)
    {
        await using var quorum = await KeptQuorum.StartAsync();
        var host = await quorum.FollowerAsync();

        await DamageAsync(host, damage);

        await quorum.ReplacedAsync(host);
        Assert.EndsWith(reason, Assert.Single(quorum.Counted).Reason, StringComparison.Ordinal);
        Assert.True(File.Exists($"{Assert.Single(host.SetAside)}/member/snap/db"));
    }

    [Fact]
    public async Task Under_a_CORRUPT_alarm_only_the_member_that_differs_is_replaced()
    {
        await using var quorum = await CheckingQuorumAsync();
        var host = await quorum.FollowerAsync();
        await DamageAsync(host, "value");
        await KeptQuorum.UntilAsync(async () =>
            (await quorum.Etcd.Maintenance.AlarmsAsync(host.Url, Cancel)).Count > 0 ? null : "no alarm"
        );

        foreach (var other in quorum.Hosts.Where(h => h != host))
            Assert.Null(await other.RoundAsync(Cancel));
        quorum.IsPaused = true;
        await RefusedAsync(host, "paused");
        Assert.True(File.Exists(host.Paths.Manifest("etcd")));
        quorum.IsPaused = false;
        await quorum.ReplacedAsync(host);

        Assert.Equal(host.Host.Name, Assert.Single(quorum.Counted).Host);
        Assert.Empty(await quorum.Etcd.Maintenance.AlarmsAsync(host.Url, Cancel));
    }

    [Fact]
    public async Task A_host_without_an_API_clears_its_CORRUPT_alarm_by_what_a_control_plane_last_said()
    {
        await using var quorum = await CheckingQuorumAsync();
        var host = await quorum.FollowerAsync();
        host.LoseApi();
        foreach (var isPaused in new[] { true, false })
        {
            quorum.IsPaused = isPaused;
            await KeptQuorum.UntilAsync(async () =>
            {
                await RelayedPermits.RelayAsync(quorum.Etcd, quorum, TimeProvider.System, Cancel);
                await host.RoundAsync(Cancel);
                var refusal = Record.Exception(() => RelayedConsent.Require(host.Paths))?.Message;
                return refusal == (isPaused ? "paused" : null) ? null : $"it has heard: {refusal}";
            });
        }
        await DamageAsync(host, "value");
        await KeptQuorum.UntilAsync(async () =>
            (await quorum.Etcd.Maintenance.AlarmsAsync(host.Url, Cancel)).Count > 0 ? null : "no alarm"
        );

        var replaced = quorum.ReplacedAsync(host);
        await KeptQuorum.UntilAsync(async () =>
        {
            await RelayedPermits.RelayAsync(quorum.Etcd, quorum, TimeProvider.System, Cancel);
            return replaced.IsCompleted ? null : "not replaced";
        });

        await replaced;
        Assert.Empty(await quorum.Etcd.Maintenance.AlarmsAsync(host.Url, Cancel));
    }

    private static async Task<KeptQuorum> CheckingQuorumAsync()
    {
        var isStable = EtcdVersions.Parse((await InstalledEtcd.FindAsync("etcd", Cancel))!.Version) >= new Version(3, 6);
        return await KeptQuorum.StartAsync(
            3,
            KeyValuePair.Create(isStable ? "corrupt-check-time" : "experimental-corrupt-check-time", "2s")
        );
    }

    [Fact]
    public async Task A_repair_that_is_killed_after_each_step_continues_and_counts_once()
    {
        await using var quorum = await KeptQuorum.StartAsync();
        var host = await quorum.FollowerAsync();
        var (old, manifest) = (MemberRecord.Find(host.Paths)!.Member, host.Paths.Manifest("etcd"));
        await DamageAsync(host, "log");
        Func<Task<bool>>[] steps =
        [
            () => Task.FromResult(!File.Exists(manifest)),
            async () => !(await IdsAsync(quorum)).Contains(old),
            async () => (await quorum.Etcd.Members.ListCurrentAsync(Cancel)).Any(m => m.IsLearner),
            () => Task.FromResult(File.Exists(manifest)),
        ];

        foreach (var isDone in steps)
            await KillWhenAsync(host, isDone);

        await KeptQuorum.UntilAsync(async () => await host.RoundAsync(Cancel) ?? (RepairJournal.Exists(host.Paths) ? "unfinished" : null));
        await quorum.WholeAsync();
        Assert.DoesNotContain(old, await IdsAsync(quorum));
        Assert.Single(quorum.Counted);
        Assert.Single(host.SetAside);
    }

    [Fact]
    public async Task A_repair_that_was_killed_does_not_continue_without_its_disk_or_after_its_new_member_was_removed()
    {
        await using var quorum = await KeptQuorum.StartAsync();
        var host = await quorum.FollowerAsync();
        var old = MemberRecord.Find(host.Paths)!.Member;
        await DamageAsync(host, "log");
        await KillWhenAsync(host, async () => !(await IdsAsync(quorum)).Contains(old));
        await host.HoldAsync();
        var repair = RepairJournal.Find(host.Paths)!;

        (repair with { Old = repair.Old with { Mount = "/data" } }).KeepOn(host.Paths);
        await RefusedAsync(host, "was on the mount /data");

        repair.KeepOn(host.Paths);
        await KillWhenAsync(host, async () => (await IdsAsync(quorum)).Length == 3);
        await KillWhenAsync(host, () => Task.FromResult(RepairJournal.Find(host.Paths)!.HasSuccessor));
        await quorum.Etcd.Members.RemoveAsync((await quorum.Etcd.Members.ListCurrentAsync(Cancel)).Single(m => m.IsLearner).Id, Cancel);
        await RefusedAsync(host, "somebody has removed the new member");
        Assert.Equal(2, (await IdsAsync(quorum)).Length);
    }

    [Fact]
    public async Task A_host_without_an_API_works_only_while_a_control_plane_holds_the_permit()
    {
        await using var quorum = await KeptQuorum.StartAsync(members: 1);
        var request = new PermitRequest("Kind", "etcd-1", "why", IsResumed: false);
        var relayed = new RelayedPermits(() => quorum.Etcd.For(quorum.Etcd.Endpoints), quorum.Hosts[0].Paths, TimeProvider.System);
        var (began, end) = (new TaskCompletionSource(), new TaskCompletionSource());
        var running = relayed.RunAsync(request, _ => began.TrySetResult() ? end.Task : Task.CompletedTask, Cancel);

        quorum.IsPaused = true;
        await KeptQuorum.UntilAsync(async () => await Record.ExceptionAsync(RelayAsync) is ClusterException ? null : "no request");
        Assert.False(began.Task.IsCompleted);
        quorum.IsPaused = false;
        var relaying = RelayAsync();
        await began.Task.WaitAsync(Patience.Seconds(30), Cancel);
        var granted = await quorum.Etcd.KeyValues.CurrentRevisionAsync(Cancel);
        await KeptQuorum.UntilAsync(async () => await quorum.Etcd.KeyValues.CurrentRevisionAsync(Cancel) > granted ? null : "no renewal");
        Assert.False(relaying.IsCompleted);
        end.SetResult();

        await Task.WhenAll(running, relaying).WaitAsync(Patience.Seconds(20), Cancel);
        Assert.Equal(request, Assert.Single(quorum.Counted));

        Task RelayAsync() => RelayedPermits.RelayAsync(quorum.Etcd, quorum, TimeProvider.System, Cancel);
    }

    private static async Task DamageAsync(KeptHost host, string damage)
    {
        var (database, written) = ($"{host.Data}/snap/db", "as it was written"u8.ToArray());
        // Until it is in the database, a restart would take the value from the log.
        await Task.Delay(TimeSpan.FromSeconds(1), Cancel);
        await host.WhileDownAsync(() =>
        {
            var file = damage == "log" ? Directory.GetFiles($"{host.Data}/wal", "*.wal").Single() : database;
            var bytes = File.ReadAllBytes(file);
            if (damage == "pages")
                Array.Fill(bytes, (byte)0x5a, 8192, bytes.Length - 8192);
            for (int at; (at = bytes.AsSpan().IndexOf(written)) >= 0; )
                Encoding.ASCII.GetBytes("as it was misread").CopyTo(bytes, at);
            File.WriteAllBytes(file, damage == "cut off" ? bytes[..8192] : bytes);
        });
    }

    /// <summary>Plays the host's rounds up to that point, and restarts its kubelet.</summary>
    private static async Task KillWhenAsync(KeptHost host, Func<Task<bool>> isReached)
    {
        using var killed = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        var rounds = Task.Run(
            async () =>
            {
                for (; ; await Task.Delay(200, killed.Token))
                    await host.RoundAsync(killed.Token);
            },
            Cancel
        );
        await KeptQuorum.UntilAsync(async () => await isReached() ? null : "the step is not reached");
        await killed.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => rounds);
        host.RestartKubelet();
    }

    private static Task RefusedAsync(KeptHost host, string reason) =>
        KeptQuorum.UntilAsync(async () =>
            await host.RoundAsync(Cancel) is var said && said?.Contains(reason, StringComparison.Ordinal) == true
                ? null
                : $"it says: {said}"
        );

    private static async Task<string[]> IdsAsync(KeptQuorum quorum) =>
        [.. (await quorum.Etcd.Members.ListCurrentAsync(Cancel)).Select(m => EtcdMembership.Text(m.Id)).Order(StringComparer.Ordinal)];
}
