using Ballast.Admin;
using Ballast.Backups.ChangeLogs;
using Ballast.Backups.Proofs;

namespace Ballast.Backups.Tests.ChangeLogs;

public sealed class RotatedKeyTests : LoggedEtcd
{
    [Fact]
    public async Task A_point_in_time_reaches_across_and_the_old_key_opens_nothing_new()
    {
        await BackUpAsync();
        await using var leader = await RunAsync();
        var (before, old) = (await LogAsync("pods/1"), Store.RequireKey());
        await NewKeyAsync(keepsOld: true);
        var after = await LogAsync("pods/2");

        Assert.Equal("1", await PodsAsync(new(Revision: before)));
        Assert.Equal("1 2", await PodsAsync(RecoveryTarget.Latest));
        Assert.Equal([7], Store.RequireKey().Open(old.Seal([7]), "old.pki"));
        Assert.Throws<ClusterException>(() => old.Open(Store.RequireKey().Seal([7]), "new.pki"));
        await Assert.ThrowsAsync<ClusterException>(async () =>
            await (await OpenAsync()).ReadAsync(after - 1, after, old, Cancel).ToListAsync(Cancel)
        );
        Assert.Empty(Warnings);
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(false, null)]
    public async Task The_log_is_proven_across_keys_that_are_there(bool keepsOld, bool? isProven)
    {
        await BackUpAsync();
        await using var leader = await RunAsync();
        await LogAsync("pods/1");
        await NewKeyAsync(keepsOld);
        var backup = await BackUpAsync();

        Assert.Equal(
            isProven,
            (await new ChangeLogProving(Store, TimeProvider.System).RunAsync(backup, PathOf(backup.Name), Cancel))?.Proven
        );
    }
}
