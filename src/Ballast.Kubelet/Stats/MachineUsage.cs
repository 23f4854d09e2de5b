using System.Globalization;
using System.Runtime.InteropServices;
using Ballast.ComponentBase.Linux;
using Ballast.Kubelet.Nodes;
using Ballast.Kubelet.Runtimes;

namespace Ballast.Kubelet.Stats;

/// <summary>Reads the usage of the machine's processors, memory and disks.</summary>
internal static class MachineUsage
{
    private const long NanosecondsPerJiffy = 10_000_000;

    public static DateTime BootTime { get; } = DateTime.UnixEpoch.AddSeconds(KernelCounters("btime")[0]);

    public static CpuStats Cpu(DateTime now) =>
        KernelCounters("cpu") is [var user, var nice, var system, _, _, var irq, var softIrq, ..]
            ? new(now, (user + nice + system + irq + softIrq) * NanosecondsPerJiffy)
            : throw new RuntimeException("/proc/stat has no processor times");

    public static MemoryStats Memory(DateTime now)
    {
        var total = Machine.TotalMemory;
        var available = MachineMemory.Read("MemAvailable");
        return new(now, total - available, total - MachineMemory.Read("MemFree"), MachineMemory.Read("AnonPages"), available);
    }

    /// <summary>The file system that <paramref name="path"/> is on.</summary>
    public static FsStats FileSystem(string path, DateTime now)
    {
        var disk = DiskUsage.Of(path) ?? throw new RuntimeException($"{path}: {Marshal.GetLastPInvokeErrorMessage()}");
        return new(now, disk.UsedBytes, disk.AvailableBytes, disk.Bytes, disk.FreeInodes, disk.Inodes);
    }

    private static long[] KernelCounters(string name) =>
        [
            .. File.ReadLines("/proc/stat")
                .Select(l => l.Split(' ', StringSplitOptions.RemoveEmptyEntries))
                .First(l => l[0] == name)
                .Skip(1)
                .Select(Number),
        ];

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
