using System.Runtime.CompilerServices;
using Ballast.ApiServer.Storage;
using Ballast.ApiServer.Storage.Caching;
using Ballast.Etcd;
using Microsoft.Extensions.Logging.Abstractions;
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

    [Theory]
    [InlineData(50_000, new long[0])]
    [InlineData(29_999, new long[0])]
    [InlineData(30_000, new long[] { 30_001 })]
    [InlineData(49_999, new long[] { 30_001 })]
    public async Task Etcd_replays_a_bounded_part_once_for_all_watches_and_only_if_that_helps(long since, long[] replays)
    {
        var watches = new FailingWatches();
        var feed = new WatchFeed(etcd.Client.KeyValues, watches, TimeProvider.System, NullLogger<WatchFeed>.Instance)
        {
            NeedsFilling = (_, _) => { },
        };
        var earlier = new EarlierChanges(watches, feed, TimeProvider.System, NullLogger<EarlierChanges>.Instance, Cancel);
        List<ResourceCache> caches = [Filled("pods"), Filled("services")];

        await Task.WhenAll(Enumerable.Range(0, 100).Select(i => earlier.FetchAsync(caches[i % 2], since, Cancel)));

        Assert.Equal(replays, watches.Starts);
        Assert.Equal(50_000, Assert.Throws<StorageException>(() => caches[0].Subscribe(new("", 49_999), 50_000)).Version);

        ResourceCache Filled(string prefix)
        {
            var cache = new ResourceCache(CodecOf(prefix), new(NewMetrics(), Resource), TimeProvider.System);
            feed.Add(cache);
            cache.Restart(feed);
            cache.TryJoin(new([], 50_000, null, null), feed);
            return cache;
        }
    }

    private sealed class FailingWatches : IWatches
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
            yield return new([], startRevision);
            throw new EtcdException(EtcdError.Unavailable, "no leader");
        }
    }
}
