using System.Diagnostics;
using System.Text.Json.Nodes;
using Ballast.Bench.Load.Api;
using Ballast.Bench.Load.Reporting;
using Ballast.Bench.Load.Servers;
using Ballast.Bench.Load.Workloads;

namespace Ballast.Bench.Load.SlowEtcd;

/// <summary>
/// An API server with its two leaders, and a client that reads and writes once a second, and creates a ReplicaSet every five.
/// </summary>
/// <param name="name">Its prefix in etcd.</param>
internal sealed class ObservedPlane(StandaloneServer host, string name, Pass pass) : IDisposable
{
    private const string Default = "/api/v1/namespaces/default";
    private const string Scheduler = "kube-scheduler";
    private const string Manager = "kube-controller-manager";
    private const int SecondsBetweenPods = 5;

    /// <summary>The API server's own.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromMinutes(1);

    /// <summary>client-go gives up 12 s after its last renewal.</summary>
    private static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(12);

    private static readonly string[] Leaders = [Scheduler, Manager];

    private readonly ApiConnection _api = host.Target.Connect();

    public async Task StartAsync(string[] etcd, CancellationToken cancel)
    {
        await host.StartApiServerAsync(cancel, $"--etcd-servers={string.Join(',', etcd)}", $"--etcd-prefix=/{name}");
        host.StartLoadBalancer(isAlone: true);
        const string Node = """{"metadata": {"name": "node"}, "status": {"allocatable": {"pods": "1000"}, "capacity": {"pods": "1000"}}}""";
        await _api.EnsureAsync("/api/v1/nodes", Node, cancel);
    }

    /// <summary>Starts the leaders that do not run, and returns when both work.</summary>
    public async Task RecoverAsync(CancellationToken cancel)
    {
        if (!await host.RunsAsync(Scheduler))
            host.StartScheduler();
        if (!await host.RunsAsync(Manager))
            host.StartControllerManager();
        var started = DateTime.UtcNow;
        foreach (var leader in Leaders)
            await Wait.UntilAsync(
                $"{leader} to lead",
                async () => (DateTime?)(await LeaseAsync(leader, cancel))?["renewTime"] > started,
                cancel
            );
        await Wait.UntilAsync("the controllers", () => _api.ExistsAsync($"{Default}/serviceaccounts/default", cancel), cancel);
    }

    public async Task ObserveAsync(Slowness slowness, CancellationToken cancel)
    {
        var (row, pausesBefore) = (slowness.Work.Key, Pauses());
        List<Task<double?>> reads = [],
            writes = [];
        List<Task> pods = [];
        var bound = BoundAfterAsync(slowness.Load - TimeSpan.FromSeconds(0.5), row, cancel);
        using var second = new PeriodicTimer(TimeSpan.FromSeconds(1));
        for (var i = 0; i < slowness.Load.TotalSeconds && await second.WaitForNextTickAsync(cancel); i++)
        {
            var (map, set) = ($$$"""{"metadata": {"name": "{{{row}}}-{{{i}}}"}}""", ReplicaSet($"{row}-{i}", row));
            reads.Add(TimeAsync(stop => _api.GetAsync(Default, stop).AsTask(), cancel));
            writes.Add(TimeAsync(stop => _api.EnsureAsync($"{Default}/configmaps", map, stop), cancel));
            if (i % SecondsBetweenPods == 0)
                pods.Add(TimeAsync(stop => _api.EnsureAsync("/apis/apps/v1/namespaces/default/replicasets", set, stop), cancel));
        }
        await Task.WhenAll([.. reads, .. writes, .. pods, Task.Delay(Aftermath, cancel)]);

        var (read, written) = (await Task.WhenAll(reads), await Task.WhenAll(writes));
        var running = await Task.WhenAll(Leaders.Select(host.RunsAsync));
        var figures = new Figures
        {
            Failed = read.Concat(written).Count(took => took is null),
            LeadersLost = running.Count(runs => !runs),
            Details =
            {
                ["requests"] = read.Length + written.Length,
                ["leaders lost"] = running.Count(runs => !runs),
                ["pauses of a leader"] = Pauses() - pausesBefore,
                ["median read, s"] = Median(read),
                ["median write, s"] = Median(written),
                ["pods asked for"] = pods.Count,
                ["pods bound meanwhile"] = await bound,
            },
        };
        pass.Add(slowness.Work, figures);
    }

    public void Dispose() => _api.Dispose();

    /// <summary>How often one of our leaders has stopped its work without exiting.</summary>
    private int Pauses() =>
        Leaders
            .SelectMany(leader => File.ReadLines(Path.Combine(host.Paths.Logs, $"{leader}.log")))
            .Count(line => line.Contains("Stopped working until lease", StringComparison.Ordinal));

    /// <summary>Its one pod takes a fenced write of each leader. It tolerates its node, which has no kubelet.</summary>
    private static string ReplicaSet(string name, string row) =>
        $$$"""
            {"metadata": {"name": "{{{name}}}"}, "spec": {"selector": {"matchLabels": {"set": "{{{name}}}"}}, "template": {
             "metadata": {"labels": {"set": "{{{name}}}", "row": "{{{row}}}"}},
             "spec": {"tolerations": [{"operator": "Exists"}], "containers": [{"name": "app", "image": "app"}]} } } }
            """;

    /// <summary>The seconds that a request took; null if it failed.</summary>
    private static async Task<double?> TimeAsync(Func<CancellationToken, Task> request, CancellationToken cancel)
    {
        var started = Stopwatch.GetTimestamp();
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        deadline.CancelAfter(RequestTimeout);
        try
        {
            await request(deadline.Token);
            return Stopwatch.GetElapsedTime(started).TotalSeconds;
        }
        catch (Exception e)
            when (!cancel.IsCancellationRequested && e is ApiException or HttpRequestException or IOException or OperationCanceledException)
        {
            return null;
        }
    }

    private static double? Median(double?[] seconds) =>
        seconds.OfType<double>().Order().ToList() is [_, ..] sorted ? sorted[sorted.Count / 2] : null;

    /// <summary>
    /// From the cache, while etcd is still slow. A pod's own timestamp says when its binding was sent, not when it committed.
    /// </summary>
    private async Task<int> BoundAfterAsync(TimeSpan wait, string row, CancellationToken cancel)
    {
        await Task.Delay(wait, cancel);
        var pods = await _api.GetObjectAsync($"{Default}/pods?labelSelector=row={row}&resourceVersion=0", cancel);
        return pods["items"]!.AsArray().Count(pod => pod!["spec"]!["nodeName"] is not null);
    }

    private async Task<JsonNode?> LeaseAsync(string leader, CancellationToken cancel)
    {
        var path = $"/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/{leader}";
        return await _api.ExistsAsync(path, cancel) ? (await _api.GetObjectAsync(path, cancel))["spec"] : null;
    }
}
