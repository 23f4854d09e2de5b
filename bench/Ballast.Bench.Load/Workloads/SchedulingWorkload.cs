using System.Diagnostics;
using System.Text.Json.Nodes;
using Ballast.Bench.Load.Api;

namespace Ballast.Bench.Load.Workloads;

/// <summary>
/// From the creation of the first of many pods until each has a node, as upstream's <c>scheduler_perf</c> measures it. Needs a scheduler,
/// and a controller manager for the nodes.
/// </summary>
/// <param name="work">What is measured.</param>
/// <param name="podsANode">How many pods there are for each node.</param>
/// <param name="spec">What the pods' spec has beside the usual.</param>
internal class SchedulingWorkload(Work work, double podsANode, Func<Bench, int, JsonObject> spec) : IWorkload
{
    public Work Work => work;

    public static IReadOnlyList<SchedulingWorkload> All { get; } =
    [
        new(Works.Schedule, 2, (_, _) => []),
        new(Works.ScheduleSpread, 1, (_, _) => SpreadOverZones()),
        new(Works.ScheduleApart, 0.4, (_, _) => OneOnEachNode()),
        new VolumesWorkload(),
        new PreemptionWorkload(),
    ];

    private static JsonObject SpreadOverZones()
    {
        var constraint = new JsonObject
        {
            ["maxSkew"] = 5,
            ["topologyKey"] = HollowNodes.Zone,
            ["whenUnsatisfiable"] = "DoNotSchedule",
            ["labelSelector"] = Alike(),
        };
        return new() { ["topologySpreadConstraints"] = new JsonArray(constraint) };
    }

    private static JsonObject OneOnEachNode()
    {
        var term = new JsonObject { ["topologyKey"] = "kubernetes.io/hostname", ["labelSelector"] = Alike() };
        var apart = new JsonObject { ["requiredDuringSchedulingIgnoredDuringExecution"] = new JsonArray(term) };
        return new() { ["affinity"] = new JsonObject { ["podAntiAffinity"] = apart } };
    }

    public async Task<Figures> RunAsync(Bench bench, CancellationToken cancel)
    {
        var pods = (int)(bench.Options.Nodes * podsANode);
        await bench.NamespaceAsync(bench.Namespace, cancel);
        await using var nodes = await HollowNodes.RegisterAsync(bench, bench.Options.Nodes, cancel);
        try
        {
            await PrepareAsync(bench, pods, cancel);
            var started = Stopwatch.GetTimestamp();
            await CreateAsync(bench, "pod", pods, spec, cancel);
            var took = Stopwatch.GetElapsedTime(started);
            return new() { Seconds = took.TotalSeconds, PerSecond = pods / took.TotalSeconds };
        }
        finally
        {
            using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(5));
            await bench.ForgetAsync(Pods(bench), patience.Token);
            await CleanUpAsync(bench, pods, patience.Token);
        }
    }

    protected virtual Task PrepareAsync(Bench bench, int pods, CancellationToken cancel) => Task.CompletedTask;

    protected virtual Task CleanUpAsync(Bench bench, int pods, CancellationToken cancel) => Task.CompletedTask;

    /// <summary>Creates pods, and ends when they have nodes.</summary>
    protected static Task CreateAsync(Bench bench, string name, int pods, Func<Bench, int, JsonObject> spec, CancellationToken cancel) =>
        BoundPods.WaitAsync(
            bench,
            pods,
            () =>
                EachAsync(
                    bench,
                    pods,
                    (i, api) =>
                        api.ObjectAsync(HttpMethod.Post, Pods(bench), Pod(bench, $"{name}-{i}", spec(bench, i)), Bench.Json, cancel),
                    cancel
                ),
            cancel
        );

    protected static Task EachAsync(Bench bench, int count, Func<int, ApiConnection, Task> act, CancellationToken cancel) =>
        Parallel.ForEachAsync(
            Enumerable.Range(0, count),
            new ParallelOptions { MaxDegreeOfParallelism = bench.Options.Clients, CancellationToken = cancel },
            async (i, _) => await act(i, bench.Connections[i % bench.Connections.Count])
        );

    private static string Pods(Bench bench) => $"/api/v1/namespaces/{bench.Namespace}/pods";

    private static JsonObject Alike() => new() { ["matchLabels"] = new JsonObject { ["color"] = "green" } };

    private static JsonObject Pod(Bench bench, string name, JsonObject more)
    {
        var pod = new JsonObject
        {
            ["nodeSelector"] = HollowNodes.SelectorOf(bench),
            // These nodes have no kubelet to terminate a pod.
            ["terminationGracePeriodSeconds"] = 0,
            ["containers"] = new JsonArray(
                new JsonObject
                {
                    ["name"] = "pause",
                    ["image"] = "registry.k8s.io/pause:3.10",
                    ["resources"] = new JsonObject
                    {
                        ["requests"] = new JsonObject { ["cpu"] = "100m", ["memory"] = "500Mi" },
                    },
                }
            ),
        };
        foreach (var (field, value) in more)
            pod[field] = value?.DeepClone();
        return new()
        {
            ["metadata"] = new JsonObject
            {
                ["name"] = name,
                ["labels"] = new JsonObject { ["color"] = "green" },
            },
            ["spec"] = pod,
        };
    }

    /// <summary>Each pod has a volume that is bound already.</summary>
    private sealed class VolumesWorkload() : SchedulingWorkload(Works.ScheduleVolumes, 1, (_, i) => new()
            {
                ["volumes"] = new JsonArray(
                    new JsonObject
                    {
                        ["name"] = "data",
                        ["persistentVolumeClaim"] = new JsonObject { ["claimName"] = $"claim-{i}" },
                    }
                ),
            })
    {
        protected override async Task PrepareAsync(Bench bench, int pods, CancellationToken cancel)
        {
            await EachAsync(bench, pods, (i, api) => CreateVolumeAsync(bench, i, api, cancel), cancel);
            while (true)
            {
                var claims = await bench.Connections[0].GetObjectAsync(Claims(bench), cancel);
                if (claims["items"]!.AsArray().All(c => (string?)c!["status"]?["phase"] == "Bound"))
                    return;
                await Task.Delay(TimeSpan.FromSeconds(1), cancel);
            }
        }

        private static async Task CreateVolumeAsync(Bench bench, int i, ApiConnection api, CancellationToken cancel)
        {
            JsonObject Spec() => new() { ["accessModes"] = new JsonArray("ReadWriteOnce"), ["storageClassName"] = "" };
            var wanted = Spec();
            wanted["volumeName"] = Volume(bench, i);
            wanted["resources"] = new JsonObject { ["requests"] = new JsonObject { ["storage"] = "1Gi" } };
            var claim = await api.ObjectAsync(
                HttpMethod.Post,
                Claims(bench),
                new JsonObject
                {
                    ["metadata"] = new JsonObject { ["name"] = $"claim-{i}" },
                    ["spec"] = wanted,
                },
                Bench.Json,
                cancel
            );
            var spec = Spec();
            spec["capacity"] = new JsonObject { ["storage"] = "1Gi" };
            spec["csi"] = new JsonObject { ["driver"] = "bench.ballast.dev", ["volumeHandle"] = Volume(bench, i) };
            spec["persistentVolumeReclaimPolicy"] = "Retain";
            spec["claimRef"] = new JsonObject
            {
                ["kind"] = "PersistentVolumeClaim",
                ["namespace"] = bench.Namespace,
                ["name"] = $"claim-{i}",
                ["uid"] = (string?)claim["metadata"]!["uid"],
            };
            await api.ObjectAsync(
                HttpMethod.Post,
                "/api/v1/persistentvolumes",
                new JsonObject
                {
                    ["metadata"] = new JsonObject { ["name"] = Volume(bench, i) },
                    ["spec"] = spec,
                },
                Bench.Json,
                cancel
            );
        }

        private static string Claims(Bench bench) => $"/api/v1/namespaces/{bench.Namespace}/persistentvolumeclaims";

        protected override async Task CleanUpAsync(Bench bench, int pods, CancellationToken cancel)
        {
            await bench.ForgetAsync(Claims(bench), cancel);
            await EachAsync(bench, pods, (i, _) => bench.ForgetAsync($"/api/v1/persistentvolumes/{Volume(bench, i)}", cancel), cancel);
        }

        private static string Volume(Bench bench, int i) => $"{bench.Namespace}-{i}";
    }

    /// <summary>Every node is full, and each pod has to make room for itself.</summary>
    private sealed class PreemptionWorkload()
        : SchedulingWorkload(Works.SchedulePreemption, 0.2, (bench, _) => Large(new() { ["priorityClassName"] = bench.Namespace }))
    {
        private const string Classes = "/apis/scheduling.k8s.io/v1/priorityclasses";

        protected override async Task PrepareAsync(Bench bench, int pods, CancellationToken cancel)
        {
            await bench
                .Connections[0]
                .ObjectAsync(
                    HttpMethod.Post,
                    Classes,
                    new JsonObject
                    {
                        ["metadata"] = new JsonObject { ["name"] = bench.Namespace },
                        ["value"] = 1000,
                    },
                    Bench.Json,
                    cancel
                );
            await CreateAsync(bench, "victim", bench.Options.Nodes, (_, _) => Large([]), cancel);
        }

        protected override Task CleanUpAsync(Bench bench, int pods, CancellationToken cancel) =>
            bench.ForgetAsync($"{Classes}/{bench.Namespace}", cancel);

        private static JsonObject Large(JsonObject spec)
        {
            spec["containers"] = new JsonArray(
                new JsonObject
                {
                    ["name"] = "pause",
                    ["image"] = "registry.k8s.io/pause:3.10",
                    ["resources"] = new JsonObject { ["requests"] = new JsonObject { ["cpu"] = "20" } },
                }
            );
            return spec;
        }
    }
}
