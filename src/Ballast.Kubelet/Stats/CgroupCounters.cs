using System.Globalization;
using Ballast.ComponentBase.Linux;

namespace Ballast.Kubelet.Stats;

internal sealed record DiskCounters(string Device, long? Reads, long? Writes, long? ReadBytes, long? WrittenBytes);

internal sealed record PacketCounters(long? Received, long? ReceiveDrops, long? Sent, long? SendDrops);

/// <summary>What the kernel counts for a container and CRI does not pass on. A figure is null if the kernel does not have it.</summary>
internal sealed class CgroupCounters(Cgroup group)
{
    private readonly string[][] _cpu = Rows(group.FolderOf("cpu"), "cpu.stat");
    private readonly string[][] _memory = Rows(group.FolderOf("memory"), "memory.stat");

    public long? Periods => After("nr_periods", _cpu);

    public long? ThrottledPeriods => After("nr_throttled", _cpu);

    public long? CacheBytes => After(group.IsV2 ? "file" : "total_cache", _memory);

    public long? SwapBytes =>
        Rows(group.FolderOf("memory"), "memory.swap.current") is [[var bytes]] ? Number(bytes) : After("total_swap", _memory);

    public long? SwapLimit => Rows(group.FolderOf("memory"), "memory.swap.max") is [[var bytes]] ? Number(bytes) : null;

    public IEnumerable<DiskCounters> Disks()
    {
        if (group.IsV2)
            return ByDevice("io.stat")
                .Select(d => new DiskCounters(NameOf(d.Key), After("rios", d), After("wios", d), After("rbytes", d), After("wbytes", d)));
        var bytes = ByDevice("blkio.throttle.io_service_bytes");
        return ByDevice("blkio.throttle.io_serviced")
            .Select(d => new DiskCounters(
                NameOf(d.Key),
                After("Read", d),
                After("Write", d),
                After("Read", bytes[d.Key]),
                After("Write", bytes[d.Key])
            ));
    }

    /// <summary>Of an interface in the container's network namespace.</summary>
    public PacketCounters? Packets(string link) =>
        group.Processes() is [var id, ..]
        && Rows($"/proc/{id}/net", "dev").FirstOrDefault(row => row.Length > 12 && row[0] == link + ":") is { } columns
            ? new(Number(columns[2]), Number(columns[4]), Number(columns[10]), Number(columns[12]))
            : null;

    private ILookup<string, string[]> ByDevice(string file) =>
        Rows(group.FolderOf("blkio"), file).Where(row => row.Length > 2).ToLookup(row => row[0]);

    private static string NameOf(string majorMinor) =>
        new FileInfo($"/sys/dev/block/{majorMinor}").LinkTarget is { } device ? $"/dev/{Path.GetFileName(device)}" : majorMinor;

    private static long? After(string key, IEnumerable<string[]> rows) =>
        Number(rows.SelectMany(row => row).SkipWhile(word => word != key).ElementAtOrDefault(1));

    private static long? Number(string? text) => long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static string[][] Rows(string folder, string name)
    {
        var file = Path.Combine(folder, name);
        try
        {
            return File.Exists(file)
                ? [.. File.ReadLines(file).Select(l => l.Split([' ', '='], StringSplitOptions.RemoveEmptyEntries))]
                : [];
        }
        catch (IOException)
        {
            return []; // The container has just ended.
        }
    }
}
