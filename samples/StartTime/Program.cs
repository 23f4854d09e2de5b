// Starts six clusters, one after the other. Each line has the seconds until one was ready, and the processor's seconds in that time.
//   StartTime [--api-server-only]
using System.Diagnostics;
using Ballast.TestClusters;

for (var i = 0; i < 6; i++)
{
    var (watch, cpu) = (Stopwatch.StartNew(), Environment.CpuUsage.TotalTime);
    await using var cluster = await TestCluster.StartAsync(args is ["--api-server-only"] ? TestClusterOptions.ApiServerOnly : new());
    Console.WriteLine(
        FormattableString.Invariant($"{watch.Elapsed.TotalSeconds:0.000} {(Environment.CpuUsage.TotalTime - cpu).TotalSeconds:0.000}")
    );
}
