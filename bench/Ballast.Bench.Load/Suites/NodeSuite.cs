using Ballast.Admin.Hosts;
using Ballast.Bench.Load.Measuring;
using Ballast.Bench.Load.Reporting;
using Ballast.Bench.Load.Servers;
using Ballast.Bench.Load.Workloads;
using static Ballast.Bench.Load.Workloads.Works;

namespace Ballast.Bench.Load.Suites;

/// <summary>
/// A cluster of <c>up</c> at rest, under a burst of pods, and at rest again. One of its two workers runs upstream's kubelet and
/// kube-proxy. Two control planes without nodes, ours and upstream's, rest beside it: all wait out the same seconds.
/// </summary>
/// <param name="measuresRest">Otherwise only the burst of pods is.</param>
internal sealed class NodeSuite(bool measuresRest) : Suite
{
    private const string ControlPlane = "control-plane-1";
    private const string OurWorker = "worker-1";
    private const string TheirWorker = "worker-2";

    public override string Title => "nodes";

    public override IReadOnlyList<Work> Works => [PodStart100, .. measuresRest ? Rest : []];

    public override Task RunAsync(Programs programs, BenchOptions options, Results results, CancellationToken cancel) =>
        PassAsync(Title, Works, results.Ours, stop => MeasureAsync(programs, options, results, stop), cancel);

    private async Task MeasureAsync(Programs programs, BenchOptions options, Results results, CancellationToken cancel)
    {
        await using var cluster = new ThrowawayCluster(programs.Ballast);
        await cluster.UpAsync(["--control-planes", "1", "--workers", programs.IsFolder ? "2" : "1", "--runtime", "containerd"], cancel);
        await using var theirs = programs.IsFolder ? new UpstreamNode(programs, cluster.Host(TheirWorker)) : null;
        var isCompared = theirs is not null && await TryTakeOverAsync(theirs, cluster, results.Upstream, cancel);
        if (measuresRest)
            await MeasureNewAsync(programs, cluster, isCompared ? theirs : null, options, results, cancel);

        await using (var bench = new Bench(cluster.Target, new([]), options) { IsThrowaway = true })
        {
            // Each kubelet is warmed by the same small burst.
            if (isCompared && options.MeasuresGrowth)
                await StartPodsAsync(new(), TheirWorker, options.Resized(0.1).Pods);
            if (isCompared)
                await StartPodsAsync(results.Upstream, TheirWorker, options.Pods);
            if (options.MeasuresGrowth)
                await StartPodsAsync(results.Smaller, OurWorker, options.Resized(0.1).Pods);
            await StartPodsAsync(results.Ours, OurWorker, options.Pods);
            if (measuresRest)
                await LoadTheApiAsync(bench, cancel);

            Task StartPodsAsync(Pass pass, string node, int count) =>
                pass.MeasureAsync(
                    PodStart100,
                    () => new PodStartWorkload(PodStart100, count, rounds: 1, node).RunAsync(bench, cancel),
                    cancel
                );
        }
        if (measuresRest)
            await SettleAndMeasureAsync(() => Subjects(RestAfterLoad, cluster, isCompared ? theirs : null, results), options, cancel);
    }

    /// <summary>Ours is worth measuring on a machine where upstream's kubelet does not run.</summary>
    private static async Task<bool> TryTakeOverAsync(UpstreamNode node, ThrowawayCluster cluster, Pass pass, CancellationToken cancel)
    {
        try
        {
            await node.TakeOverAsync(cluster, cancel);
            return true;
        }
        catch (WorkloadException failure)
        {
            pass.FailRest([PodStart100, .. OfNodes(RestWhenNew), .. OfNodes(RestAfterLoad)], failure);
            return false;
        }

        static IEnumerable<Work> OfNodes(IReadOnlyDictionary<string, RestWorks> works) =>
            [works["kubelet"].Cpu, works["kubelet"].Memory, works["kube-proxy"].Cpu, works["kube-proxy"].Memory];
    }

    private static async Task MeasureNewAsync(
        Programs programs,
        ThrowawayCluster cluster,
        UpstreamNode? theirs,
        BenchOptions options,
        Results results,
        CancellationToken cancel
    )
    {
        await using var upstream = programs.IsFolder ? await ControlPlaneAsync(programs, cancel) : null;
        await using var ours = await ControlPlaneAsync(programs.Ours, cancel);
        await SettleAndMeasureAsync(
            () =>
            {
                var rest = Subjects(RestWhenNew, cluster, theirs, results);
                AddAll(rest, results.Ours, RestWhenNew, ours.Processes);
                AddAll(rest, results.Upstream, RestWhenNew, upstream?.Processes ?? []);
                return rest;
            },
            options,
            cancel
        );
    }

    private static async Task<StandaloneServer> ControlPlaneAsync(Programs programs, CancellationToken cancel)
    {
        var server = await StandaloneServer.StartAsync(programs, [], etcdTls: true, cancel);
        server.StartControllerManager();
        server.StartScheduler();
        return server;
    }

    private static async Task LoadTheApiAsync(Bench bench, CancellationToken cancel)
    {
        await bench.FillAsync(cancel);
        await RequestLoop.CountAsync(bench, 100, (api, _, stop) => api.GetAsync(bench.ConfigMaps, stop), cancel);
        await bench.Connections[0].SendAsync(HttpMethod.Delete, bench.ConfigMaps, default, "", cancel);
    }

    private static async Task SettleAndMeasureAsync(Func<AtRest> subjects, BenchOptions options, CancellationToken cancel)
    {
        await Console.Error.WriteLineAsync($"  at rest, for {options.Rest.TotalSeconds} s", CancellationToken.None);
        await Task.Delay(options.Rest * 2 / 3, cancel);
        await subjects().MeasureAsync(options.Rest / 3, cancel);
    }

    private static AtRest Subjects(
        IReadOnlyDictionary<string, RestWorks> works,
        ThrowawayCluster cluster,
        UpstreamNode? theirs,
        Results results
    )
    {
        var rest = new AtRest();
        var worker = new HostProcesses(cluster.Host(OurWorker).Paths);
        rest.Add(results.Ours, works["control-plane"], new HostProcesses(cluster.Host(ControlPlane).Paths));
        rest.Add(results.Ours, works["worker"], worker);
        AddAll(rest, results.Ours, works, worker.List().Select(p => (p.Component, new ServerProcesses([p.Id]))));
        AddAll(rest, results.Upstream, works, theirs?.Processes ?? []);
        return rest;
    }

    private static void AddAll(
        AtRest rest,
        Pass pass,
        IReadOnlyDictionary<string, RestWorks> works,
        IEnumerable<(string Name, ServerProcesses Process)> processes
    )
    {
        foreach (var (name, process) in processes.Where(p => works.ContainsKey(p.Name)))
            rest.Add(pass, works[name], process);
    }
}
