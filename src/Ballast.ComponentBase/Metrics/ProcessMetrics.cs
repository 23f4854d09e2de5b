using System.Diagnostics;
using static Prometheus.Metrics;

namespace Ballast.ComponentBase.Metrics;

/// <summary>What every component reports about its own process, under the names that Go programs use.</summary>
internal static class ProcessMetrics
{
    public static void Register()
    {
        // The library's defaults subscribe to all of .NET's instruments, which slows down every request from the first scrape on.
        SuppressDefaultMetrics();
        var build = CreateGauge("kubernetes_build_info", "The version of Kubernetes. Always 1.", "major", "minor", "git_version");
        DefaultRegistry.AddBeforeCollectCallback(() =>
        {
            var reported = BuildInfoMetric.Version;
            foreach (var other in KubernetesVersion.All.Where(version => version != reported))
                build.RemoveLabelled("1", $"{other.Minor}", other.GitVersion);
            build.WithLabels("1", $"{reported.Minor}", reported.GitVersion).Set(1);
        });
        using (var self = Process.GetCurrentProcess())
            CreateGauge("process_start_time_seconds", "When the process started.")
                .Set(new DateTimeOffset(self.StartTime).ToUnixTimeSeconds());
        Total("process_cpu_seconds_total", "User and system CPU time.", () => Environment.CpuUsage.TotalTime.TotalSeconds);
        Level("process_resident_memory_bytes", "Resident memory.", () => Environment.WorkingSet);
        Level("process_open_fds", "Open file descriptors.", () => Directory.GetFileSystemEntries("/proc/self/fdinfo").Length);
        Level("dotnet_total_memory_bytes", "Size of the managed heap.", () => GC.GetTotalMemory(forceFullCollection: false));
        Total("dotnet_gc_pause_seconds_total", "Time paused for garbage collection.", () => GC.GetTotalPauseDuration().TotalSeconds);
        Level("dotnet_thread_pool_queue_length", "Work items that wait for a thread.", () => ThreadPool.PendingWorkItemCount);
    }

    private static void Level(string name, string help, Func<double> read)
    {
        var gauge = CreateGauge(name, help);
        DefaultRegistry.AddBeforeCollectCallback(() => gauge.Set(read()));
    }

    private static void Total(string name, string help, Func<double> read)
    {
        var counter = CreateCounter(name, help);
        DefaultRegistry.AddBeforeCollectCallback(() => counter.IncTo(read()));
    }
}
