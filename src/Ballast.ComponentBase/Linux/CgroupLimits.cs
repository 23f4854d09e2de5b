namespace Ballast.ComponentBase.Linux;

/// <summary>Requests and limits as the kernel takes them. Null means no limit.</summary>
/// <param name="CpuRequest">In thousandths of a core.</param>
/// <param name="CpuLimit">In thousandths of a core.</param>
/// <param name="Memory">In bytes.</param>
public sealed record CgroupLimits(long CpuRequest, long? CpuLimit = null, long? Memory = null)
{
    /// <summary>In microseconds.</summary>
    public const long CpuPeriod = 100_000;

    /// <summary>Its weight among its siblings: 1024 for a core.</summary>
    public long CpuShares => Math.Max(2, Math.Min(CpuRequest, 256_000) * 1024 / 1000);

    /// <summary>The same for cgroup v2: from 2..262144 to 1..10000, as KEP-2254 has it.</summary>
    public long CpuWeight => 1 + (CpuShares - 2) * 9999 / 262142;

    /// <summary>In bytes. Only the processes of static pods have it protected.</summary>
    public long MemoryRequest { get; init; }

    /// <summary>Processes and threads.</summary>
    public int? Pids { get; init; }

    /// <summary>Microseconds in each period, within what the kernel accepts.</summary>
    public long? CpuQuota => CpuLimit is { } limit ? Math.Clamp(limit, 10, int.MaxValue) * CpuPeriod / 1000 : null;
}
