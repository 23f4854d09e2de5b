using System.Diagnostics;
using Ballast.Bench.Load.Servers;

namespace Ballast.Bench.Load.Workloads;

/// <summary>Creates a cluster of three control planes and two workers, and ends it again.</summary>
internal static class UpWorkload
{
    public static async Task<Figures> RunAsync(string program, CancellationToken cancel)
    {
        await using var cluster = new ThrowawayCluster(program);
        var begun = Stopwatch.GetTimestamp();
        await cluster.UpAsync(["--runtime", "hollow"], cancel);
        return new() { Seconds = Stopwatch.GetElapsedTime(begun).TotalSeconds };
    }
}
