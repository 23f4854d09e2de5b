using System.Text;
using System.Text.Json.Nodes;
using Ballast.Bench.Load.Api;
using Ballast.Bench.Load.Reporting;
using Ballast.Bench.Load.Scheduling;
using Ballast.Bench.Load.Servers;
using Ballast.Bench.Load.Workloads;
using static Ballast.Bench.Load.Objects.StoredCopies;
using static Ballast.Bench.Load.Workloads.Works;

namespace Ballast.Bench.Load.Suites;

/// <summary>What a control plane holds when it has started on 150,000 pods and 5,000 nodes.</summary>
internal sealed class LargeClusterSuite : SerialSuite
{
    private const int PodsPerNode = 30;
    private const string Namespace = "/api/v1/namespaces/default";

    public override string Title => "a large cluster";

    public override IReadOnlyList<Work> Works => [ScheduleMemory, .. LargeCluster.Values];

    protected override bool IsLargest => true;

    protected override bool CanCompare(Programs programs) => programs.IsFolder;

    protected override async Task MeasureAsync(Programs programs, BenchOptions options, Pass pass, CancellationToken cancel)
    {
        await using var server = await StandaloneServer.StartAsync(programs, SchedulingWorkload.ApiServerFlags, etcdTls: false, cancel);
        await FillAsync(server, options.Nodes, cancel);
        server.StartScheduler("--leader-elect=false");
        server.StartControllerManager("--leader-elect=false", "--node-monitor-grace-period=24h", "--allocate-node-cidrs=false");
        using var api = server.Target.Connect();
        await UntilAllIsHeldAsync(api, cancel);
        if (server.Processes.FirstOrDefault(p => p.Process.MebiBytes is null).Name is { } ended)
            throw new WorkloadException($"{ended} has ended");
        foreach (var (name, process) in server.Processes)
            if (LargeCluster.TryGetValue(name, out var work))
                pass.Add(
                    work,
                    new()
                    {
                        MebiBytes = process.MebiBytes,
                        CpuMilliseconds = process.Cpu?.TotalMilliseconds,
                        Details = { ["CPU s since its start"] = process.Cpu?.TotalSeconds },
                    }
                );
        var each = server.Processes.ToDictionary(p => $"{p.Name}, MiB", p => p.Process.MebiBytes);
        pass.Add(ScheduleMemory, new() { MebiBytes = each.Values.Sum(), Details = each });
    }

    private static async Task FillAsync(StandaloneServer server, int nodes, CancellationToken cancel)
    {
        using var api = server.Target.Connect();
        await api.EnsureAsync("/api/v1/namespaces", """{"metadata": {"name": "default"}}""", cancel);
        var node = await CreateAsync("/api/v1/nodes", Templates.Node(First));
        var pod = await CreateAsync($"{Namespace}/pods", Templates.Placed(First, First));
        await server.KillApiServerAsync();
        using var etcd = server.ConnectToEtcd();
        await CopyAsync(etcd.KeyValues, "/registry/minions/node-", node, nodes, nodes, cancel);
        await CopyAsync(etcd.KeyValues, "/registry/pods/default/pod-", pod, nodes * PodsPerNode, nodes, cancel);
        await server.StartApiServerAsync(cancel);

        async Task<string> CreateAsync(string path, string json)
        {
            var created = await api.ExchangeAsync(HttpMethod.Post, path, Encoding.UTF8.GetBytes(json), Bench.Json, Bench.Json, cancel);
            return (string)JsonNode.Parse(created)!["metadata"]!["uid"]!;
        }
    }

    /// <summary>Controllers, the garbage collector and the scheduler each begin to work when they have read everything.</summary>
    private static async Task UntilAllIsHeldAsync(ApiConnection api, CancellationToken cancel)
    {
        const string Owner = """{"apiVersion": "v1", "kind": "Pod", "name": "gone", "uid": "00000000-0000-0000-0000-000000000000"}""";
        await api.EnsureAsync(
            $"{Namespace}/configmaps",
            $$"""{"metadata": {"name": "garbage", "ownerReferences": [{{Owner}}]} }""",
            cancel
        );
        await api.EnsureAsync("/api/v1/namespaces", """{"metadata": {"name": "last"}}""", cancel);
        await api.EnsureAsync(
            "/api/v1/namespaces/last/replicationcontrollers",
            $$"""{"metadata": {"name": "last"}, "spec": {"template": {{Templates.Spread(0)}} } }""",
            cancel
        );
        await Wait.UntilAsync(
            "a controller's pod to be bound",
            async () =>
                (await api.GetObjectAsync("/api/v1/namespaces/last/pods", cancel))["items"]!
                    .AsArray()
                    .Any(p => p!["spec"]!["nodeName"] is not null),
            cancel
        );
        await Wait.UntilAsync(
            "the garbage collector",
            async () => !await api.ExistsAsync($"{Namespace}/configmaps/garbage", cancel),
            cancel
        );
    }
}
