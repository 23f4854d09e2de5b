using System.Runtime.CompilerServices;
using System.Text;
using Ballast.ApiServer.Storage;
using Ballast.ApiServer.Storage.Caching;
using Ballast.ApiServer.Tests.Storage;
using Ballast.Etcd;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ApiServer.Tests.Performance;

/// <summary>Memory grows by less than twice the encoded size of the objects held, the window of past changes included.</summary>
[Collection(nameof(Alone))]
public sealed class CacheMemoryTests
{
    private const int Objects = 20_000;
    private const string Root = "/registry/configmaps/";

    private static readonly string Payload = new('x', 1024);

    /// <param name="rounds">How often each object is written, all within the time that the window keeps.</param>
    /// <param name="selected">Whether a selector has looked at each.</param>
    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public void Objects_cost_less_than_twice_their_size(int rounds, bool selected)
    {
        // The heap is the whole process's: shared servers allocate meanwhile, and pools that other tests left behind shrink.
        Assert.Contains(Enumerable.Range(0, 4).Select(_ => FreedPerByte(rounds, selected)), ratio => ratio is >= 1 and <= 2);
    }

    private static double FreedPerByte(int rounds, bool selected)
    {
        var (size, held) = Measure(rounds, selected);
        return (double)(held - GC.GetTotalMemory(forceFullCollection: true)) / size;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static (long Size, long Held) Measure(int rounds, bool selected)
    {
        var cache = Hold(rounds, selected);
        var objects = cache.Current.Objects.Under("");
        var size = objects.Each().Sum(o => (long)o.Json.Length);
        Assert.Equal(Objects, objects.Count);
        var held = GC.GetTotalMemory(forceFullCollection: true);
        GC.KeepAlive(cache);
        return (size, held);
    }

    private static ResourceCache Hold(int rounds, bool selected)
    {
        var cache = new ResourceCache(
            new(Root, StorageTesting.Resource, new()),
            new ResourceCacheMetrics(StorageTesting.NewMetrics(), StorageTesting.Resource),
            new FakeTimeProvider()
        );
        var generation = new CacheGeneration();
        cache.Restart(generation);
        Assert.True(cache.TryFill(new ObjectList([], 1, null, null), generation));
        for (var i = 0; i < rounds * Objects; i++)
        {
            var (name, revision) = ($"object-{i % Objects:D6}", i + 2);
            var value = Encoding.UTF8.GetBytes(
                $$$"""{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"{{{name}}}","namespace":"ns"},"data":{"payload":"{{{Payload}}}"}}"""
            );
            cache.Apply([new EtcdEvent(false, new EtcdKeyValue($"{Root}ns/{name}", value, revision, 2, i / Objects, 0), null)]);
        }
        if (selected)
            Assert.All(cache.Current.Objects.Under("").Each(), o => Assert.Empty(o.Attributes.Labels));
        return cache;
    }
}
