using System.Diagnostics;

namespace Ballast.Bench.Load.Workloads;

internal static class Wait
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    /// <exception cref="WorkloadException">It did not happen within five minutes.</exception>
    public static async Task UntilAsync(string what, Func<Task<bool>> isDone, CancellationToken cancel)
    {
        var started = Stopwatch.GetTimestamp();
        while (!await isDone())
        {
            if (Stopwatch.GetElapsedTime(started) > Timeout)
                throw new WorkloadException($"waited {Timeout.TotalSeconds} s for {what}");
            await Task.Delay(200, cancel);
        }
    }
}
