using System.Globalization;
using Ballast.ComponentBase.Linux;

namespace Ballast.ComponentBase.Memory;

internal sealed class ProcessHeap : IHeap
{
    private const int TrimThreshold = -1; // M_TRIM_THRESHOLD

    // malloc_trim leaves the top of a thread's arena alone, and glibc raises this threshold, its default, unless it was set.
    public ProcessHeap() => _ = Libc.SetMallocOption(TrimThreshold, 128 << 10);

    public long Allocated => GC.GetTotalAllocatedBytes();

    public long Size => GC.GetTotalMemory(forceFullCollection: false);

    public double Slowdown
    {
        get
        {
            try
            {
                return SlowdownAt(File.ReadAllText("/proc/loadavg"), Environment.ProcessorCount);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                return double.PositiveInfinity; // Hidden, or no descriptor is left: no pause is known to be short.
            }
        }
    }

    /// <summary>By the threads that want a processor now: the average remembers a burst for minutes. See proc_loadavg(5).</summary>
    internal static double SlowdownAt(string loadavg, int processors) =>
        loadavg.Split(' ', '/') is [_, _, _, var now, ..] && double.TryParse(now, CultureInfo.InvariantCulture, out var runnable)
            ? Math.Max(1, runnable / processors)
            : double.PositiveInfinity;

    public TimeSpan Collect()
    {
        var before = Environment.CpuUsage.TotalTime;
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        return Environment.CpuUsage.TotalTime - before;
    }

    public void TrimNative()
    {
        // Each time that the finalizer thread wakes, it also frees the JIT compiler's scratch memory that has lain unused since.
        GC.WaitForPendingFinalizers();
        _ = Libc.MallocTrim(0);
    }
}
