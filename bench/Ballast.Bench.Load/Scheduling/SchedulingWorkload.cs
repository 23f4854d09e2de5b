using Ballast.Bench.Load.Servers;
using Ballast.Bench.Load.Workloads;
using static Ballast.Bench.Load.Scheduling.PerfCluster;

namespace Ballast.Bench.Load.Scheduling;

/// <summary>A case of upstream's <c>scheduler_perf</c>. As there, it gets a fresh API server, scheduler, and etcd without TLS.</summary>
internal sealed class SchedulingWorkload(string program, Work work, int nodes, Func<PerfCluster, Task<Figures>> run)
{
    private const string Churn = "churn";

    public static string[] ApiServerFlags => ["--disable-admission-plugins=ServiceAccount,TaintNodesByCondition,Priority"];

    public Work Work => work;

    public static IReadOnlyList<SchedulingWorkload> All(string program) =>
        [
            new(program, Works.Schedule, 5000, FillThenMeasure(1000, Templates.Plain, 10_000, Templates.Plain)),
            new(program, Works.ScheduleSpread, 5000, FillThenMeasure(5000, Templates.Plain, 5000, Templates.Spread)),
            new(program, Works.ScheduleApart, 5000, FillThenMeasure(1000, Templates.Apart, 2000, Templates.Apart)),
            new(program, Works.ScheduleVolumes, 5000, VolumesAsync),
            new(program, Works.SchedulePreemption, 5000, BesidePreemptionAsync),
            new(program, Works.SchedulePreemptors, 1000, FillThenMeasure(4000, Templates.Victim, 1000, Templates.Preemptor)),
            new(program, Works.ScheduleOne, 15_000, OneAtATimeAsync),
        ];

    public async Task<Figures> RunAsync(BenchOptions options, CancellationToken cancel)
    {
        await using var server = await StandaloneServer.StartAsync(new(program), ApiServerFlags, etcdTls: false, cancel);
        server.StartScheduler("--leader-elect=false");
        using var cluster = new PerfCluster(server, server.Target, options, cancel);
        foreach (var ns in (string[])[Initial, Measured, Churn])
            await cluster.CreateAsync("/api/v1/namespaces", $$"""{"metadata": {"name": "{{ns}}"} }""");
        await cluster.EachAsync(nodes, i => cluster.CreateAsync("/api/v1/nodes", Templates.Node(i)));
        return await run(cluster);
    }

    private static Func<PerfCluster, Task<Figures>> FillThenMeasure(
        int initial,
        Func<int, string> first,
        int measured,
        Func<int, string> second
    ) =>
        async cluster =>
        {
            await cluster.FillAsync(initial, first);
            return await cluster.MeasureAsync(measured, second);
        };

    /// <summary>The time includes the creation of the volumes and claims.</summary>
    private static async Task<Figures> VolumesAsync(PerfCluster cluster)
    {
        await cluster.EachAsync(5000, i => cluster.CreateAsync("/apis/storage.k8s.io/v1/csinodes", Templates.CsiNode(i)));
        await cluster.FillAsync(5000, i => CreateAsync(Initial, i));
        return await cluster.MeasureAsync(5000, i => CreateAsync(Measured, i));

        async Task CreateAsync(string ns, int i)
        {
            await cluster.CreateBoundAsync($"/api/v1/namespaces/{ns}/persistentvolumeclaims", $"claim-{i}", Templates.Claim(ns, i));
            await cluster.CreateBoundAsync("/api/v1/persistentvolumes", $"{ns}-{i}", Templates.Volume(ns, i));
            await cluster.CreatePodAsync(ns, Templates.WithVolume(i));
        }
    }

    private static async Task<Figures> BesidePreemptionAsync(PerfCluster cluster)
    {
        await cluster.FillAsync(20_000, Templates.Victim);
        var measuring = cluster.MeasureAsync(5000, Templates.Plain);
        await cluster.TrickleAsync(Churn, TimeSpan.FromMilliseconds(200), Templates.Preemptor, _ => !measuring.IsCompleted);
        var figures = await measuring;
        figures.Details["victims"] = await cluster.MetricAsync("scheduler_preemption_victims_sum");
        return figures;
    }

    /// <summary>The mean time from taking a pod off the queue until its binding is confirmed, by the scheduler's own metrics.</summary>
    private static async Task<Figures> OneAtATimeAsync(PerfCluster cluster)
    {
        const int Pods = 200;
        await cluster.FillAsync(5000, Templates.Plain);
        var before = await ReadAsync();
        await cluster.TrickleAsync(Measured, TimeSpan.FromMilliseconds(30), Templates.Plain, i => i < Pods);
        await cluster.UntilAsync("the last binding", async () => (await ReadAsync()).Attempts >= before.Attempts + Pods);
        var after = await ReadAsync();
        return new()
        {
            Seconds = (after.Seconds - before.Seconds) / Pods,
            Details = { ["choosing the node, ms"] = 1000 * (after.Choosing - before.Choosing) / Pods },
        };

        async Task<(double Attempts, double Seconds, double Choosing)> ReadAsync() =>
            (
                await cluster.MetricAsync("scheduler_scheduling_attempt_duration_seconds_count"),
                await cluster.MetricAsync("scheduler_scheduling_attempt_duration_seconds_sum"),
                await cluster.MetricAsync("scheduler_scheduling_algorithm_duration_seconds_sum")
            );
    }
}
