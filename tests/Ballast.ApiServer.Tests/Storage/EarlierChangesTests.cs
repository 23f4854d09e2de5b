using System.Runtime.CompilerServices;
using Ballast.ApiServer.Storage;
using Ballast.ApiServer.Storage.Caching;
using Ballast.Etcd;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using NSubstitute;
using static Ballast.ApiServer.Tests.Storage.StorageTesting;

namespace Ballast.ApiServer.Tests.Storage;

/// <summary>Watches that begin before their server started.</summary>
public sealed class EarlierChangesTests(SingleEtcd etcd) : IClassFixture<SingleEtcd>
{
    private readonly string _prefix = NewPrefix();

    private EtcdObjectStore Before => field ??= NewEtcdStore(etcd.Client, _prefix);

    [Fact]
    public async Task They_get_what_they_have_missed_as_their_selector_sees_it_and_then_what_follows()
    {
        var leaves = await Before.CreateAsync("ns/leaves", Json("leaves", label: "web"), null, Cancel);
        var enters = await Before.CreateAsync("ns/enters", Json("enters"), null, Cancel);
        var deleted = await Before.CreateAsync("ns/deleted", Json("deleted", "last", "web"), null, Cancel);
        await Before.UpdateAsync("ns/leaves", leaves.Version, Json("leaves"), null, Cancel);
        enters = await Before.UpdateAsync("ns/enters", enters.Version, Json("enters", "1", "web"), null, Cancel);
        await Before.DeleteAsync("ns/deleted", deleted.Version, Cancel);
        await using var storage = NewCachedStorage(etcd.Client);
        var store = storage.Open(_prefix, Resource);
        await storage.WaitUntilReadyAsync();
        await store.UpdateAsync("ns/enters", enters.Version, Json("enters", "2", "web"), null, Cancel);

        await using var watch = store
            .WatchAsync(new("", deleted.Version) { Predicate = Labelled("web") }, Cancel)
            .GetAsyncEnumerator(Cancel);
        var events = await watch.NextAsync(4);
        await store.CreateAsync("ns/new", Json("new", "3", "web"), null, Cancel);
        events.AddRange(await watch.NextAsync(1));

        Assert.Equal(
            ["Deleted ns/leaves ", "Added ns/enters 1", "Deleted ns/deleted last", "Modified ns/enters 2", "Added ns/new 3"],
            events.Select(e => $"{e.Type} {e.Object!.Key} {ValueOf(e.Object)}")
        );
        Assert.Equal(
            events.Select(e => e.Version).Distinct().Order().Select(version => $"{version}"),
            events.Select(e => VersionIn(e.Object))
        );
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task They_can_begin_only_after_what_etcd_has_compacted_or_cannot_be_read(bool isCompacted)
    {
        var first = await Before.CreateAsync("ns/a", Json("a"), null, Cancel);
        var gap = (await Before.CreateAsync("ns/b", Json("b"), null, Cancel)).Version;
        if (isCompacted)
            await etcd.Client.KeyValues.CompactAsync(gap, Cancel);
        else
        {
            var damaged = await etcd.Client.KeyValues.PutIfVersionAsync($"{Root}{_prefix}/ns/damaged", 0, "no JSON"u8.ToArray(), Cancel);
            gap = await Before.DeleteAsync("ns/damaged", damaged.Revision, Cancel);
        }
        await Before.CreateAsync("ns/c", Json("c"), null, Cancel);
        await using var storage = NewCachedStorage(etcd.Client);
        var store = storage.Open(_prefix, Resource);

        await using var tooOld = store.WatchAsync(new("", first.Version), Cancel).GetAsyncEnumerator(Cancel);
        Assert.Equal(gap, (await FailsAsync(StorageError.Compacted, () => tooOld.NextAsync(1))).Version);
        await using var watch = store.WatchAsync(new("", gap), Cancel).GetAsyncEnumerator(Cancel);
        Assert.Equal("ns/c", (await watch.NextAsync(1))[0].Object!.Key);
    }

    [Fact]
    public async Task A_replay_ends_before_it_holds_too_much()
    {
        var large = await Before.CreateAsync("ns/a", Json("a", new('x', 600_000)), null, Cancel);
        await Before.DeleteAsync("ns/a", large.Version, Cancel);

        var failure = await Assert.ThrowsAsync<EtcdException>(async () =>
            await etcd.Client.Watches.ReplayAsync(large.Version, 1 << 20, Cancel).FirstAsync(Cancel)
        );

        Assert.Equal(EtcdError.TooLarge, failure.Error);
    }

    [Theory]
    [InlineData(50_000, 50_000, new long[0])]
    [InlineData(50_000, 29_999, new long[0])]
    [InlineData(50_000, 30_000, new long[] { 30_001 })]
    [InlineData(60_000, 49_999, new long[] { 49_000 })]
    [InlineData(70_000, 49_999, new long[0])]
    public async Task Etcd_replays_a_bounded_part_once_for_all_watches_and_only_if_that_helps(long now, long since, long[] replays)
    {
        var watches = new ScriptedWatches();
        var (earlier, caches) = FilledAt50000(now, watches);

        await Task.WhenAll(Enumerable.Range(0, 100).Select(i => earlier.FetchAsync(caches[i % 2], since, Cancel)));

        Assert.Equal(replays, watches.Starts);
        Assert.Equal(50_000, FloorOf(caches[0]));
    }

    [Fact]
    public async Task A_revision_that_etcd_leaves_out_is_a_gap()
    {
        var (earlier, caches) = FilledAt50000(
            now: 50_000,
            new([.. Enumerable.Range(30_001, 20_000).Where(revision => revision != 40_000)])
        );

        await earlier.FetchAsync(caches[0], 35_000, Cancel);

        Assert.Equal(40_000, FloorOf(caches[0]));
    }

    [Fact]
    public async Task Only_a_much_older_watch_causes_another_replay_and_the_last_goes_back_all_the_way()
    {
        var watches = new ScriptedWatches([.. Enumerable.Range(30_001, 20_000)]);
        var (earlier, caches) = FilledAt50000(now: 50_000, watches);

        foreach (var since in (long[])[49_000, 48_500, 47_000, 45_000, 43_000, 31_000])
            await earlier.FetchAsync(caches[0], since, Cancel);

        Assert.Equal([48_001, 46_001, 44_001, 30_001], watches.Starts);
        Assert.Equal(30_000, FloorOf(caches[1]));
    }

    private static long FloorOf(ResourceCache cache) => Assert.Throws<StorageException>(() => cache.Subscribe(new("", 1), 50_000)).Version;

    private static (EarlierChanges, List<ResourceCache>) FilledAt50000(long now, ScriptedWatches watches)
    {
        var (keyValues, time) = (Substitute.For<IKeyValues>(), new FakeTimeProvider());
        keyValues.CurrentRevisionAsync(Arg.Any<CancellationToken>()).Returns(now);
        var feed = new WatchFeed(keyValues, new ScriptedWatches(), time, NullLogger<WatchFeed>.Instance)
        {
            NeedsFilling = (cache, generation) => cache.TryFill(new([], 50_000, null, null), generation),
        };
        List<ResourceCache> caches =
        [
            .. "pods services".Split().Select(prefix => new ResourceCache(CodecOf(prefix), new(NewMetrics(), Resource), time)),
        ];
        caches.ForEach(feed.Add);
        _ = feed.RunAsync(Cancel); // It fills the caches, and then waits for a time that never comes.
        return (new(watches, feed, time, NullLogger<EarlierChanges>.Instance, Cancel), caches);
    }

    /// <summary>Sends a change of another program's key for each of the revisions, and then fails.</summary>
    private sealed class ScriptedWatches(params int[] revisions) : IWatches
    {
        public List<long> Starts { get; } = [];

        public async IAsyncEnumerable<EtcdEventBatch> WatchAsync(
            KeyRange range,
            long startRevision,
            bool withPrevious,
            [EnumeratorCancellation] CancellationToken cancel
        )
        {
            Starts.Add(startRevision);
            await Task.Yield();
            foreach (var revision in revisions.Where(revision => revision >= startRevision))
                yield return new([new(IsDelete: false, new("other", default, revision, revision, 1, 0), null)], revision);
            throw new EtcdException(EtcdError.Unavailable, "no leader");
        }
    }
}
