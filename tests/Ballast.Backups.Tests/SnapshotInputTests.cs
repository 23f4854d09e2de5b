using System.IO.Compression;
using Ballast.Admin;
using Ballast.Backups.Restore;
using Ballast.Backups.Targets;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Processes;
using Ballast.Etcd;
using Ballast.Testing.Etcd;

namespace Ballast.Backups.Tests;

/// <summary>Each script makes the file <c>kept</c> from the snapshot <c>s.db</c>, or from <c>s.zip</c>, which holds it.</summary>
public sealed class SnapshotInputTests(EtcdFixture etcd) : IClassFixture<EtcdFixture>, IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new();
    private SnapshotFile _saved = null!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string Kept => Path.Combine(_folder.Path, "kept");

    private string Scratch => Path.Combine(_folder.Path, "scratch");

    public async ValueTask InitializeAsync()
    {
        using var client = etcd.Cluster.CreateClient();
        (_saved, _) = await new SnapshotSave(client, TimeProvider.System).RunAsync(Path.Combine(_folder.Path, "s.db"), Cancel);
        Directory.CreateDirectory(Scratch);
        using var zip = ZipFile.Open(Path.Combine(_folder.Path, "s.zip"), ZipArchiveMode.Create);
        zip.CreateEntryFromFile(_saved.Path, "etcd-snapshot-server-1700000000");
    }

    public ValueTask DisposeAsync()
    {
        _folder.Dispose();
        return ValueTask.CompletedTask;
    }

    [Theory]
    [InlineData("gzip <s.db >kept")]
    [InlineData("zstd -q s.db; ln -s s.db.zst kept")]
    [InlineData("xz <s.db >kept")]
    [InlineData("bzip2 <s.db >kept")]
    [InlineData("cp s.zip kept")]
    [InlineData("tar cf kept s.db")]
    [InlineData("sha256sum s.db >sum; tar czf kept --format=pax scratch sum s.db")]
    [InlineData("gzip s.db; tar czf kept s.db.gz")]
    public async Task A_packed_snapshot_is_read_through_a_private_copy(string script)
    {
        var program = script.Split(' ')[0];
        Assert.SkipWhen(InstalledPrograms.Find(program) is null, $"{program} is not installed");
        await RunAsync(script);

        var read = await new SnapshotInput(Kept).UseAsync(Scratch, s => Task.FromResult((s.Sha256, File.GetUnixFileMode(s.Path))), Cancel);

        Assert.Equal((_saved.Sha256, AtomicFile.Secret), read);
        Assert.Empty(Directory.GetFileSystemEntries(Scratch));
    }

    [Fact]
    public async Task A_zstd_file_that_has_the_magic_number_of_a_database_in_its_place_is_still_unpacked()
    {
        await RunAsync(@"printf '\050\265\057\375' >kept; tail -c +5 s.db >>kept");

        Assert.Equal("zstd", ArchiveFormat.Of(Kept)?.Name);
    }

    [Theory]
    [InlineData("gzip <s.db | head -c -4 >kept", "the gzip archive is cut off")]
    [InlineData("head -c -30 s.zip >kept", "the zip archive is cut off")]
    [InlineData("tar c s.db | head -c 9000 >kept", "cut off")]
    [InlineData("cp s.db t.db; tar czf kept s.db t.db", "has 2 snapshots: s.db, t.db")]
    [InlineData("echo a >a; tar cf kept a s.zip", "has 2 files, and none is a plain snapshot: a, s.zip")]
    [InlineData("ln -s s.db link; tar cf kept link", "has no file")]
    [InlineData("seq 100 | gzip >kept", "it is not an etcd database")]
    [InlineData("gzip <s.db | gzip | gzip | gzip >kept", "packed more than 3 times")]
    [InlineData("head -c 8192 s.db >kept", "it was cut off")]
    public async Task What_holds_no_single_whole_snapshot_is_refused_also_without_the_hash_check(string script, string reason)
    {
        await RunAsync(script);

        await RefusedAsync(new(Kept), reason);
        await RefusedAsync(new(Kept, skipHashCheck: true), reason);
    }

    [Fact]
    public async Task The_size_limit_a_missing_program_and_a_full_disk_are_no_verdict_on_the_snapshot()
    {
        await RunAsync("gzip <s.db >kept");

        var large = await RefusedAsync(new(Kept) { Unpacker = new() { MaxBytes = _saved.Bytes - 1 } }, "it holds more than");
        var missing = await RefusedAsync(new(Kept) { Unpacker = new() { FindProgram = _ => null } }, "gzip, which is missing");
        Assert.Contains($"gzip -dc {Kept}", missing.Hint, StringComparison.Ordinal);
        await RunAsync("mount -t tmpfs -o size=8k tmpfs scratch");
        try
        {
            Assert.DoesNotContain([large, missing, await RefusedAsync(new(Kept), $"the disk of {Scratch} is full")], SnapshotFile.IsDamage);
        }
        finally
        {
            new ProcessSpec("umount", Scratch).Run();
        }
    }

    [Fact]
    public async Task A_members_database_is_restored_with_the_flag_that_its_refusal_offers()
    {
        await using var cluster = await EtcdCluster.StartAsync();
        using var client = cluster.CreateClient();
        await client.KeyValues.CreateAsync("k", "v"u8.ToArray(), 0, Cancel);
        await cluster.Members[0].StopAsync();
        File.Copy(EtcdDatabaseFile.In(cluster.Members[0].DataFolder), Kept);
        var before = await File.ReadAllBytesAsync(Kept, Cancel);

        Assert.Contains("--skip-hash-check", (await RefusedAsync(new(Kept), "it has no hash")).Hint, StringComparison.Ordinal);
        await using var restored = await new SnapshotInput(Kept, skipHashCheck: true).UseAsync(
            Scratch,
            s => ScratchEtcd.FromSnapshotAsync(s.Path, Scratch, TimeProvider.System, Cancel),
            Cancel
        );

        Assert.Single((await restored.Client.KeyValues.RangeAsync(KeyRange.Single("k"), new(), Cancel)).KeyValues);
        Assert.Equal(before, await File.ReadAllBytesAsync(Kept, Cancel));
    }

    [Fact]
    public async Task A_refusal_keeps_its_code()
    {
        await RunAsync("gzip <s.db >kept");
        var refusal = new ClusterException("no") { Code = MessageCodes.NotConfirmed };

        var thrown = await Assert.ThrowsAsync<ClusterException>(() =>
            new SnapshotInput(Kept).UseAsync<int>(Scratch, _ => throw refusal, Cancel)
        );

        Assert.Equal(refusal.Code, thrown.Code);
    }

    [Fact]
    public async Task The_flag_also_accepts_a_wrong_hash_but_no_damaged_page()
    {
        await RunAsync("(head -c -32 s.db; head -c 32 /dev/zero) | gzip >kept");
        await RefusedAsync(new(Kept), "does not match its hash");
        Assert.Equal(_saved.Sha256, (await new SnapshotInput(Kept, skipHashCheck: true).UseAsync(Scratch, Task.FromResult, Cancel)).Sha256);

        await RunAsync("head -c 8192 s.db >kept; truncate -r s.db kept");
        await RefusedAsync(new(Kept, skipHashCheck: true), "is damaged");
    }

    [Fact]
    public async Task A_backup_whose_snapshot_was_compressed_in_its_target_is_fetched()
    {
        using var target = BackupTarget.Open(Path.Combine(_folder.Path, "backups"), null);
        var (store, taken) = (new BackupStore(target, TimeProvider.System), DateTimeOffset.UnixEpoch);
        var backup = await store.AddAsync(Backup.NameAt(taken), _saved, "m", taken, [1], new(null, taken), Cancel);

        await RunAsync("gzip backups/*.db");
        Assert.Null(await store.FetchAsync(backup.Snapshot, Kept, Cancel));

        await RunAsync("truncate -s -9 backups/*.gz");
        Assert.Matches(@"\.db\.gz in .* is cut off", await store.FetchAsync(backup.Snapshot, Kept, Cancel));
    }

    private async Task RunAsync(string script) =>
        Assert.Null((await new ProcessSpec("sh", "-ec", script) { WorkingDirectory = _folder.Path }.RunAsync(Cancel)).Failure);

    private async Task<ClusterException> RefusedAsync(SnapshotInput input, string reason)
    {
        var refused = await Assert.ThrowsAsync<ClusterException>(() => input.UseAsync(Scratch, Task.FromResult, Cancel));
        Assert.Contains(reason, refused.Message, StringComparison.Ordinal);
        Assert.Contains(Kept, refused.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(Scratch));
        return refused;
    }
}
