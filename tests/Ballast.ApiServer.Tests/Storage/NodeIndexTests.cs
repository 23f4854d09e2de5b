using System.Text;
using Ballast.ApiServer.Storage;
using Ballast.ApiServer.Storage.Caching;
using Ballast.Etcd;
using static Ballast.ApiServer.Tests.Storage.StorageTesting;

namespace Ballast.ApiServer.Tests.Storage;

public sealed class NodeIndexTests
{
    private readonly ResourceCache _cache = new(
        new($"{Root}pods/", new("", "pods"), new()),
        new(NewMetrics(), Resource),
        TimeProvider.System
    );
    private long _revision = 1;
    private readonly CacheGeneration _generation = new();

    public NodeIndexTests()
    {
        _cache.Restart(_generation);
        _cache.TryFill(new([StoredObject.FromStored("a/listed", 1, PodOn("one"))], 1, null, null), _generation);
    }

    [Fact]
    public void A_node_s_list_reads_only_its_own_pods()
    {
        Write("b/bound", "");
        Write("b/bound", "one");
        Write("a/moved", "one");
        Write("a/moved", "two");
        Write("a/deleted", "three");
        Write("a/deleted", null);

        Assert.Equal(["a/listed", "b/bound"], KeysOn("one"));
        Assert.Equal(["a/moved"], KeysOn("two"));
        Assert.Empty(KeysOn("three"));

        IEnumerable<string> KeysOn(string node) => _cache.CurrentOn(node).Objects.Under("").Each().Select(pod => pod.Key);
    }

    [Theory]
    [InlineData("", "Added a/listed", "Added b/new", "Modified b/new", "Deleted b/new", "Deleted a/listed")]
    [InlineData("a/", "Added a/listed", "Deleted a/listed")]
    public async Task A_node_s_watch_sees_its_pods_come_and_go_and_queues_no_others(string prefix, params string[] expected)
    {
        var watcher = _cache.Subscribe(new(prefix, null) { NodeName = "one", Predicate = pod => pod.NodeName == "one" }, _revision)!;
        for (var i = 0; i <= CacheWatcher.MostQueued; i++)
            Write("b/busy", "two");
        foreach (var node in (string[])["", "one", "one", "two"])
            Write("b/new", node);
        Write("a/listed", null);
        _cache.Close();

        Assert.Equal(expected, await watcher.ReadAsync(Cancel).Select(seen => $"{seen.Type} {seen.Object!.Key}").ToArrayAsync(Cancel));
    }

    [Fact]
    public async Task A_node_s_resumed_watch_misses_none_of_its_pods_and_reads_no_others()
    {
        Write("b/foreign", "two");
        foreach (var node in (string[])["", "one", "one", "two"])
            Write("b/new", node);
        Write("a/listed", null);
        var watcher = _cache.Subscribe(new("", 1) { NodeName = "one", Predicate = IsOwn }, _revision)!;
        _cache.Close();

        var seen = await watcher.ReadAsync(Cancel).Select(e => $"{e.Type} {e.Object!.Key}").ToArrayAsync(Cancel);
        Assert.Equal(["Added b/new", "Modified b/new", "Deleted b/new", "Deleted a/listed"], seen);

        static bool IsOwn(StoredObject pod)
        {
            Assert.NotEqual("b/foreign", pod.Key);
            return pod.NodeName == "one";
        }
    }

    [Fact]
    public void A_damaged_pod_is_not_taken_for_one_without_a_node()
    {
        Assert.Equal(StorageError.Corrupt, Assert.Throws<StorageException>(() => Write("a/listed", "\\x")).Error);
        Assert.NotNull(_cache.CurrentOn("one").Objects.Find("a/listed"));
    }

    [Fact]
    public void A_damaged_pod_does_not_keep_the_cache_from_filling()
    {
        _cache.Restart(_generation);
        Assert.True(_cache.TryFill(new([StoredObject.FromStored("a/damaged", 1, PodOn("\\x"))], 1, null, null), _generation));
        Assert.NotNull(_cache.CurrentOn("one").Objects.Find("a/damaged"));
    }

    private static byte[] PodOn(string? node) =>
        Encoding.UTF8.GetBytes(
            $$"""{"metadata":{"labels":{"spec":"x"} },"spec":{"nodeSelector":{"nodeName":"x"},"nodeName":"{{node}}"} }"""
        );

    private void Write(string key, string? node) =>
        _cache.Apply([new EtcdEvent(IsDelete: node is null, new(_cache.Root + key, PodOn(node), ++_revision, 1, 1, 0), null)]);
}
