using System.Collections.Concurrent;
using Ballast.Bench.Load.Api;
using Ballast.Bench.Load.Workloads;

namespace Ballast.Bench.Load.Objects;

/// <summary>Writes of one kind of object, while its usual clients watch. The cost of a write includes its events.</summary>
internal sealed class ObjectWorkloads(ObjectKind kind, string name)
{
    // Each object as the server last answered it. A client takes one out while it writes it, so that no write conflicts.
    private readonly ConcurrentQueue<(string Path, byte[] Encoded)> _objects = [];
    private int _count;

    private delegate Task<byte[]> Change(ApiConnection api, string path, byte[] encoded, int count, CancellationToken cancel);

    /// <summary>For one server: they remember what it holds.</summary>
    public static IReadOnlyList<IWorkload> All()
    {
        var (pods, routes) = (new ObjectWorkloads(new LargePods(), "pods"), new ObjectWorkloads(new Routes(), "routes"));
        return
        [
            new Workload(Works.PodStatus, (bench, cancel) => pods.ChangeAsync(bench, pods.Put("/status?fieldManager=kubelet"), cancel)),
            new Workload(Works.PodPatch, (bench, cancel) => pods.ChangeAsync(bench, pods.PatchStatusAsync, cancel)),
            new Workload(Works.CustomUpdate, (bench, cancel) => routes.ChangeAsync(bench, routes.Put(""), cancel)),
            new Workload(Works.PodCreate, pods.CreateAsync),
            new Workload(Works.CustomCreate, routes.CreateAsync),
        ];
    }

    private Change Put(string suffix) =>
        (api, path, encoded, count, cancel) =>
            api.ExchangeAsync(HttpMethod.Put, path + suffix, ObjectKind.Count(encoded, count), kind.MediaType, kind.MediaType, cancel);

    private Task<byte[]> PatchStatusAsync(ApiConnection api, string path, byte[] encoded, int count, CancellationToken cancel) =>
        api.ExchangeAsync(
            HttpMethod.Patch,
            $"{path}/status?fieldManager=kubelet",
            LargePods.StatusPatch(count),
            LargePods.StrategicMergePatch,
            kind.MediaType,
            cancel
        );

    private async Task<Figures> CreateAsync(Bench bench, CancellationToken cancel)
    {
        var collection = await CollectionAsync(bench, $"new-{name}", cancel);
        await using var watchers = new Watchers(bench.Target, collection, kind);
        var next = -1;
        return await RequestLoop.ForAWhileAsync(
            bench,
            async (api, _, stop) => (await PostAsync(api, collection, Interlocked.Increment(ref next), stop)).Length,
            cancel
        );
    }

    private async Task<Figures> ChangeAsync(Bench bench, Change change, CancellationToken cancel)
    {
        var collection = await CollectionAsync(bench, name, cancel);
        if (_objects.IsEmpty)
            await RequestLoop.CountAsync(bench, Math.Max(bench.Options.Clients, bench.Options.Objects / 3), AddAsync, cancel);
        await using var watchers = new Watchers(bench.Target, collection, kind);
        var figures = await RequestLoop.ForAWhileAsync(bench, ChangeNextAsync, cancel);
        figures.Details["as JSON, bytes"] = await bench.Connections[0].GetAsync($"{collection}/{Bench.NameOf(0)}", cancel);
        return figures;

        async ValueTask<long> AddAsync(ApiConnection api, int index, CancellationToken stop)
        {
            var path = $"{collection}/{Bench.NameOf(index)}";
            var created = await PostAsync(api, collection, index, stop);
            _objects.Enqueue((path, await kind.SettleAsync(api, path, created, stop)));
            return 0;
        }

        async ValueTask<long> ChangeNextAsync(ApiConnection api, int index, CancellationToken stop)
        {
            if (!_objects.TryDequeue(out var next))
                throw new WorkloadException("too many writes before this one have failed");
            _objects.Enqueue((next.Path, await change(api, next.Path, next.Encoded, Interlocked.Increment(ref _count), stop)));
            return 0;
        }
    }

    private Task<byte[]> PostAsync(ApiConnection api, string collection, int index, CancellationToken cancel) =>
        api.ExchangeAsync(HttpMethod.Post, collection, kind.New(index), kind.MediaType, kind.MediaType, cancel);

    private async Task<string> CollectionAsync(Bench bench, string suffix, CancellationToken cancel)
    {
        var ns = $"{bench.Namespace}-{suffix}";
        await bench.NamespaceAsync(ns, cancel);
        await kind.PrepareAsync(bench, ns, cancel);
        return kind.PathIn(ns);
    }
}
