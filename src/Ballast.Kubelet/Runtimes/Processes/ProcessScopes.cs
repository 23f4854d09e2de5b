using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Kubelet.Runtimes.Processes;

/// <summary>A running process of a static pod.</summary>
/// <param name="Resident">The bytes of memory that it has mapped, its code included.</param>
internal sealed record ScopedProcess(string Name, string ContainerId, int Pid, CgroupLimits Limits, long Resident);

/// <summary>
/// Moves each process into a systemd scope of its own, which protects it from the node's pods. That happens after its start, so no trouble
/// with systemd can keep etcd from running. See docs/decisions/0076-protected-control-plane.md.
/// </summary>
/// <param name="machine">All of its processors and memory.</param>
internal sealed class ProcessScopes(SystemdManager systemd, CgroupLimits machine, ILogger logger)
{
    public const string Slice = "ballast.slice";

    private const int UsualWeight = 100;
    private const int EtcdWeight = 1000;
    private const int MostWeight = 10_000;
    private const long Step = 32 << 20;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private volatile TaskCompletionSource _news = new();
    private Dictionary<string, long> _protected = []; // The memory.min that systemd has accepted, by unit.
    private string? _lastFailure;

    /// <summary>The page cache that the kernel counts as available, and will not give to pods.</summary>
    public static long ProtectedCache() =>
        new Cgroup($"/{Slice}").ProtectedCache() + new Cgroup("/system.slice/kubelet.service").ProtectedCache();

    /// <summary>Ends when it is cancelled, without throwing.</summary>
    public async Task RunAsync(Func<IEnumerable<ScopedProcess>> running, TimeProvider time, CancellationToken cancel)
    {
        while (!cancel.IsCancellationRequested)
        {
            _news = new(TaskCreationOptions.RunContinuationsAsynchronously);
            await Task.Run(() => Sync([.. running()]), CancellationToken.None);
            await Task.WhenAny(_news.Task, Ticker.NextAsync(Interval, time, cancel));
        }
    }

    /// <summary>What a new process touches before it is moved stays charged to the kubelet.</summary>
    public void SyncSoon() => _news.TrySetResult();

    /// <summary>Calls systemd only for what is new, has changed its size, or has failed before.</summary>
    internal void Sync(IReadOnlyList<ScopedProcess> processes)
    {
        _protected = _protected.IntersectBy(processes.Select(ScopeOf).Append(Slice), unit => unit.Key).ToDictionary();
        // As much as all pods together, and more than the machine's services.
        Ensure(
            Slice,
            Math.Min(processes.Sum(MemoryOf), machine.Memory!.Value / 2),
            [("CPUWeight", Math.Max(2 * UsualWeight, machine.CpuWeight)), ("IOWeight", EtcdWeight)]
        );
        foreach (var process in processes)
            Ensure(
                ScopeOf(process),
                MemoryOf(process),
                PropertiesOf(process),
                ["Slice", "s", Slice],
                ["PIDs", "au", "1", $"{process.Pid}"],
                ["CollectMode", "s", "inactive-or-failed"]
            );
    }

    private static string ScopeOf(ScopedProcess process) => $"ballast-{process.Name}-{process.ContainerId}.scope";

    private static (string, long?)[] PropertiesOf(ScopedProcess process)
    {
        var least = process.Name == "etcd" ? EtcdWeight : UsualWeight;
        return
        [
            ("CPUWeight", Math.Clamp(process.Limits.CpuRequest, least, MostWeight)),
            ("IOWeight", least),
            ("MemorySwapMax", 0),
            .. SystemdManager.PropertiesOf(process.Limits),
        ];
    }

    /// <summary>A little more than it uses. Whatever more is protected would fill up with the page cache of its logs.</summary>
    private long MemoryOf(ScopedProcess process)
    {
        var needed = Math.Max(process.Limits.MemoryRequest, process.Resident + Step);
        var present = _protected.GetValueOrDefault(ScopeOf(process));
        return present >= needed && present <= needed + 2 * Step ? present : (needed + Step - 1) / Step * Step;
    }

    private void Ensure(string unit, long memory, (string, long?)[] properties, params string[][] whenNew)
    {
        if (_protected.GetValueOrDefault(unit) == memory)
            return;
        try
        {
            systemd.Ensure(unit, [("MemoryMin", memory), .. properties], whenNew);
            _protected[unit] = memory;
        }
        catch (IOException refusal)
        {
            var reason = refusal.Message.Replace(unit, "", StringComparison.Ordinal);
            if (reason != _lastFailure)
                logger.LogWarning("A static pod is neither protected nor limited, will retry: {Error}", refusal.Message);
            _lastFailure = reason;
        }
    }
}
