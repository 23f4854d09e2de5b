using System.Diagnostics;
using Ballast.Client;
using Ballast.Client.Events;
using Ballast.Scheduler;
using Ballast.Scheduler.Configuration;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Bench.Micro.Scheduling;

/// <summary>The whole scheduler in this process, against an API that costs nothing: what a pod costs the scheduler itself.</summary>
internal static class SchedulingRun
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    /// <param name="arguments">Cases; none for all. <c>nodes=N</c> for another number of nodes than 5,000.</param>
    public static async Task RunAsync(IReadOnlyList<string> arguments)
    {
        var nodes = arguments
            .Where(a => a.StartsWith("nodes=", StringComparison.Ordinal))
            .Select(a => int.Parse(a[6..]))
            .FirstOrDefault(5000);
        var keys = arguments.Where(a => !a.Contains('=', StringComparison.Ordinal)).ToArray();
        Console.WriteLine($"{"work", -36}{"pods", 8}{"pods/s", 10}{"CPU a pod", 14}{"allocated a pod", 18}{"upstream wants", 17}");
        foreach (var full in SchedulingCase.All.Where(c => keys.Length == 0 || keys.Contains(c.Key)))
        {
            var work = full with { Pods = full.Pods * nodes / 5000, Placed = full.Placed * nodes / 5000 };
            // What is compiled at run time is compiled now.
            await MeasureAsync(full with { Pods = full.Pods / 10, Placed = full.Placed / 10 }, 500);
            var (wall, cpu, allocated) = await MeasureAsync(work, nodes);
            Console.WriteLine(
                $"{work.Title, -36}{work.Pods, 8}{work.Pods / wall.TotalSeconds, 10:0}{cpu.TotalMilliseconds / work.Pods, 11:0.000} ms{allocated / work.Pods / 1024.0, 14:0.0} KiB{work.Threshold, 15}/s"
            );
        }
    }

    private static async Task<(TimeSpan Wall, TimeSpan Cpu, long Allocated)> MeasureAsync(SchedulingCase work, int nodes)
    {
        using var api = new ClusterApi(work, nodes);
        using var client = ClientFactory.Create(new Uri("http://cluster"), api, "bench");
        await using var events = new EventRecorder(client, "default-scheduler", "", TimeProvider.System, NullLogger.Instance);
        using var scheduler = new KubeScheduler(
            new SchedulerConfiguration(),
            client,
            events,
            new Random(1),
            TimeProvider.System,
            NullLoggerFactory.Instance
        );
        using var stop = new CancellationTokenSource();
        await scheduler.StartAsync(stop.Token);
        GC.Collect();
        var (wall, cpu, allocated) = (Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime, GC.GetTotalAllocatedBytes());
        var leading = scheduler.LeadAsync(stop.Token);
        await api.AllBound.WaitAsync(Timeout);
        var result = (Stopwatch.GetElapsedTime(wall), Environment.CpuUsage.TotalTime - cpu, GC.GetTotalAllocatedBytes() - allocated);
        await stop.CancelAsync();
        await leading;
        return result;
    }
}
