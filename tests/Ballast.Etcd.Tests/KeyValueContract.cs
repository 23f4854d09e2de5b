using System.Text;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.Etcd.Tests;

/// <summary>What etcd and the embedded store must both do.</summary>
public abstract class KeyValueContract(EtcdClient client)
{
    protected static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private readonly string _prefix = Guid.NewGuid().ToString("N") + "/";

    private IKeyValues Keys => client.KeyValues;

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static string Text(EtcdKeyValue? kv) => Encoding.UTF8.GetString(kv!.Value.Span);

    [Fact]
    public async Task Create_writes_only_what_is_not_there()
    {
        var first = await Keys.CreateAsync(_prefix + "a", Bytes("1"), 0, Cancel);
        Assert.True(first.Succeeded);
        var second = await Keys.CreateAsync(_prefix + "a", Bytes("2"), 0, Cancel);
        Assert.False(second.Succeeded);
        Assert.Equal("1", Text(second.Current));
        Assert.Equal(first.Revision, second.Current!.ModRevision);
    }

    [Fact]
    public async Task Put_and_delete_hold_to_the_revision()
    {
        var created = await Keys.CreateAsync(_prefix + "a", Bytes("1"), 0, Cancel);
        var put = await Keys.PutIfModRevisionAsync(_prefix + "a", created.Revision, Bytes("2"), 0, Cancel);
        Assert.True(put.Succeeded);
        var late = await Keys.PutIfModRevisionAsync(_prefix + "a", created.Revision, Bytes("3"), 0, Cancel);
        Assert.False(late.Succeeded);
        Assert.Equal("2", Text(late.Current));
        Assert.False((await Keys.DeleteIfModRevisionAsync(_prefix + "a", created.Revision, Cancel)).Succeeded);
        Assert.True((await Keys.DeleteIfModRevisionAsync(_prefix + "a", put.Revision, Cancel)).Succeeded);
        var gone = await Keys.PutIfModRevisionAsync(_prefix + "a", put.Revision, Bytes("4"), 0, Cancel);
        Assert.False(gone.Succeeded);
        Assert.Null(gone.Current);
    }

    [Fact]
    public async Task Range_reads_pages_counts_and_the_past()
    {
        for (var i = 0; i < 5; i++)
            await Keys.CreateAsync($"{_prefix}{i}", Bytes("x"), 0, Cancel);
        var then = await Keys.CurrentRevisionAsync(Cancel);
        await Keys.CreateAsync(_prefix + "5", Bytes("x"), 0, Cancel);

        var page = await Keys.RangeAsync(KeyRange.Prefix(_prefix), new RangeOptions(Limit: 2), Cancel);
        Assert.Equal([_prefix + "0", _prefix + "1"], page.KeyValues.Select(k => k.Key));
        Assert.True(page.More);
        Assert.Equal(6, page.Count);
        Assert.Equal(5, (await Keys.RangeAsync(KeyRange.Prefix(_prefix), new RangeOptions(Revision: then), Cancel)).KeyValues.Count);
        var counted = await Keys.RangeAsync(KeyRange.Prefix(_prefix), new RangeOptions(CountOnly: true), Cancel);
        Assert.Empty(counted.KeyValues);
        Assert.Equal(6, counted.Count);
    }

    [Fact]
    public async Task Compacted_and_future_revisions_are_told_apart()
    {
        var first = await Keys.CreateAsync(_prefix + "a", Bytes("1"), 0, Cancel);
        var second = await Keys.PutIfModRevisionAsync(_prefix + "a", first.Revision, Bytes("2"), 0, Cancel);
        await Keys.CompactAsync(second.Revision, Cancel);
        var old = await Assert.ThrowsAsync<EtcdException>(() =>
            Keys.RangeAsync(KeyRange.Prefix(_prefix), new RangeOptions(Revision: first.Revision), Cancel)
        );
        Assert.Equal(EtcdError.Compacted, old.Error);
        var future = await Assert.ThrowsAsync<EtcdException>(() =>
            Keys.RangeAsync(KeyRange.Prefix(_prefix), new RangeOptions(Revision: second.Revision + 1000), Cancel)
        );
        Assert.Equal(EtcdError.FutureRevision, future.Error);
        var watch = await Assert.ThrowsAsync<EtcdException>(async () =>
        {
            await foreach (var _ in client.Watches.WatchAsync(KeyRange.Prefix(_prefix), first.Revision, false, Cancel))
                Assert.Fail("events of a compacted revision");
        });
        Assert.Equal(EtcdError.Compacted, watch.Error);
        Assert.True(watch.CompactRevision >= second.Revision);
    }

    [Fact]
    public async Task A_key_ends_with_its_lease()
    {
        var lease = await client.Leases.GrantAsync(100, Cancel);
        await Keys.CreateAsync(_prefix + "a", Bytes("1"), lease, Cancel);
        Assert.Equal(lease, (await Keys.GetAsync(_prefix + "a", Cancel))!.Lease);
        await client.Leases.RevokeAsync(lease, Cancel);
        Assert.Null(await Keys.GetAsync(_prefix + "a", Cancel));
        var again = await Assert.ThrowsAsync<EtcdException>(() => client.Leases.RevokeAsync(lease, Cancel));
        Assert.Equal(EtcdError.NotFound, again.Error);
    }

    [Fact]
    public async Task A_transaction_depends_on_other_keys_and_writes_them_in_one_revision()
    {
        var (key, other) = (_prefix + "a", _prefix + "other");
        var first = await Keys.CreateAsync(other, Bytes("1"), 0, Cancel);
        var late = await Keys.PutIfModRevisionAsync(key, 0, Bytes("a"), 0, Cancel, [new(other, 0), new(_prefix + "none", 0)]);
        Assert.Equal((false, null), (late.Succeeded, late.Current));
        Assert.Equal([first.Revision, 0], late.Others);

        var both = await Keys.PutIfModRevisionAsync(key, 0, Bytes("a"), 0, Cancel, [new(other, first.Revision, Bytes("2"))]);
        Assert.Equal(first.Revision + 1, both.Revision);
        var written = await Keys.GetAsync(other, Cancel);
        Assert.Equal(
            ("2", first.Revision, both.Revision, 2),
            (Text(written), written!.CreateRevision, written.ModRevision, written.Version)
        );
        Assert.False((await Keys.PutIfVersionAsync(other, 1, Bytes("3"), Cancel)).Succeeded);
        Assert.True((await Keys.PutIfVersionAsync(other, 2, Bytes("3"), Cancel)).Succeeded);
    }

    [Theory]
    [InlineData("holder=a;2", true)]
    [InlineData("holder=ab;1", false)]
    [InlineData("holder=a<", false)]
    [InlineData("holder=A;1", false)]
    [InlineData(null, false)]
    public async Task A_write_can_depend_on_how_the_value_of_another_key_starts(string? changed, bool holds)
    {
        var (key, other) = (_prefix + "key", _prefix + "other");
        var seen = (await Keys.CreateAsync(other, Bytes("holder=a;1"), 0, Cancel)).Revision;
        await (
            changed is null
                ? Keys.DeleteIfModRevisionAsync(other, seen, Cancel)
                : Keys.PutIfModRevisionAsync(other, seen, Bytes(changed), 0, Cancel)
        );
        KeyRevision[] condition = [new(other, seen) { ValuePrefix = Bytes("holder=a;") }];

        Assert.Equal(holds, (await Keys.PutIfModRevisionAsync(key, 0, Bytes("a"), 0, Cancel, condition)).Succeeded);
        // A write that fails for a reason of its own does not blame the condition.
        Assert.Equal(holds, (await Keys.PutIfModRevisionAsync(key, 0, Bytes("a"), 0, Cancel, condition)).Others[0] == seen);
    }

    [Fact]
    public async Task A_watch_has_the_past_and_the_future_of_its_keys()
    {
        var created = await Keys.CreateAsync(_prefix + "a", Bytes("1"), 0, Cancel);
        await Keys.CreateAsync("not-" + _prefix, Bytes("x"), 0, Cancel);
        var watched = client
            .Watches.WatchAsync(KeyRange.Prefix(_prefix), created.Revision, withPrevious: true, Cancel)
            .SelectMany(batch => batch.Events)
            .Take(2)
            .ToListAsync(Cancel);
        var deleted = await Keys.DeleteIfModRevisionAsync(_prefix + "a", created.Revision, Cancel);

        var events = await watched;
        Assert.Equal([(false, created.Revision), (true, deleted.Revision)], events.Select(e => (e.IsDelete, e.KeyValue.ModRevision)));
        Assert.Equal("1", Text(events[1].Previous));
    }

    [Fact]
    public async Task A_compaction_keeps_what_was_current_then()
    {
        await Keys.CreateAsync(_prefix + "kept", Bytes("1"), 0, Cancel);
        var gone = await Keys.CreateAsync(_prefix + "gone", Bytes("1"), 0, Cancel);
        var changed = await Keys.CreateAsync(_prefix + "changed", Bytes("1"), 0, Cancel);
        var then = (await Keys.DeleteIfModRevisionAsync(_prefix + "gone", gone.Revision, Cancel)).Revision;
        await Keys.PutIfModRevisionAsync(_prefix + "changed", changed.Revision, Bytes("2"), 0, Cancel);
        await Keys.CompactAsync(then, Cancel);

        var past = await Keys.RangeAsync(KeyRange.Prefix(_prefix), new(Revision: then), Cancel);
        Assert.Equal([(_prefix + "changed", "1"), (_prefix + "kept", "1")], past.KeyValues.Select(kv => (kv.Key, Text(kv))));
        Assert.Equal(EtcdError.Compacted, (await Assert.ThrowsAsync<EtcdException>(() => Keys.CompactAsync(then, Cancel))).Error);
    }

    [Theory]
    [InlineData(1_600_000, 0, EtcdError.TooLarge)]
    [InlineData(1, 4711, EtcdError.NotFound)]
    public async Task A_write_that_is_too_large_or_has_no_such_lease_is_refused(int size, long lease, EtcdError error) =>
        Assert.Equal(
            error,
            (await Assert.ThrowsAsync<EtcdException>(() => Keys.CreateAsync(_prefix, new byte[size], lease, Cancel))).Error
        );
}

public sealed class EmbeddedStoreTests() : KeyValueContract(new EmbeddedStore(new FakeTimeProvider()).CreateClient());
