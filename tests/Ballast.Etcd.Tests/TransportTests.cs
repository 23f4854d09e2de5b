using Ballast.Testing.Etcd;

namespace Ballast.Etcd.Tests;

/// <summary>Flow control and multiplexing against a real member. With TLS and without, etcd answers through different servers.</summary>
public sealed class TransportTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Messages_larger_than_a_window_pass_and_an_unread_watch_holds_up_nothing(bool tls)
    {
        await using var cluster = await EtcdCluster.StartAsync(tls: tls);
        using var client = new EtcdClient(
            cluster.Options with
            {
                ReadTimeout = TimeSpan.FromSeconds(30),
                WatchHeartbeat = TimeSpan.FromSeconds(30),
            },
            TimeProvider.System
        );
        var first = await client.KeyValues.CreateAsync("first", "v"u8.ToArray(), 0, Cancel);
        await using var watch = client.Watches.WatchAsync(KeyRange.All, first.Revision, false, Cancel).GetAsyncEnumerator(Cancel);
        Assert.True(await watch.MoveNextAsync());
        var values = Enumerable.Range(0, 8).Select(i => Enumerable.Range(i, 1_000_000).Select(n => (byte)(n % 251)).ToArray()).ToList();

        foreach (var (i, value) in values.Index())
            Assert.True((await client.KeyValues.CreateAsync($"large/{i}", value, 0, Cancel)).Succeeded);
        var listed = await client.KeyValues.RangeAsync(KeyRange.Prefix("large/"), new(), Cancel);
        var watched = new List<EtcdKeyValue>();
        while (watched.Count < values.Count && await watch.MoveNextAsync())
            watched.AddRange(watch.Current.Events.Select(e => e.KeyValue));

        foreach (var (i, value) in values.Index())
        {
            Assert.True(listed.KeyValues[i].Value.Span.SequenceEqual(value));
            Assert.True(watched[i].Value.Span.SequenceEqual(value));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Each_of_many_calls_gets_its_own_answer_while_others_are_cancelled(bool tls)
    {
        await using var cluster = await EtcdCluster.StartAsync(tls: tls);
        using var client = cluster.CreateClient();
        var written = await Task.WhenAll(Enumerable.Range(0, 100).Select(i => Task.Run(() => WriteAsync($"k/{i:000}"), Cancel)));

        var stored = await client.KeyValues.RangeAsync(KeyRange.Prefix("k/"), new(), Cancel);
        Assert.Equal(written, stored.KeyValues.Select(kv => kv.ModRevision));
        Assert.All(stored.KeyValues, kv => Assert.Equal(1, kv.Version));

        async Task<long> WriteAsync(string key)
        {
            using var impatient = new CancellationTokenSource();
            var read = client.KeyValues.GetAsync(key, impatient.Token);
            var write = client.KeyValues.CreateAsync(key, "v"u8.ToArray(), 0, Cancel);
            await Task.Yield();
            await impatient.CancelAsync();
            Assert.True(await Record.ExceptionAsync(() => read) is null or OperationCanceledException);
            return (await write).Revision;
        }
    }
}
