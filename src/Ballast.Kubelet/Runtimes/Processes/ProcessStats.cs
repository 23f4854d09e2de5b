using System.ComponentModel;
using System.Diagnostics;

namespace Ballast.Kubelet.Runtimes.Processes;

/// <summary>Measures the main process of each container. Not every host has a cgroup for it.</summary>
internal sealed class ProcessStats(IEnumerable<ContainerRecord> records, TimeProvider time) : IRuntimeStats
{
    public Task<IReadOnlyDictionary<string, ContainerUsage>> ContainersAsync(CancellationToken cancel)
    {
        var usage = new Dictionary<string, ContainerUsage>();
        foreach (var record in records.Where(r => r.Process is { IsAlive: true }))
        {
            try
            {
                using var process = Process.GetProcessById(record.Process!.Pid);
                var now = time.GetUtcNow().UtcDateTime;
                var resident = process.WorkingSet64;
                usage[record.Container.Id] = new(
                    new(now, (long)process.TotalProcessorTime.TotalNanoseconds),
                    new(now, resident, resident, resident),
                    0
                );
            }
            catch (Exception e) when (e is ArgumentException or InvalidOperationException or Win32Exception)
            {
                // It has just exited.
            }
        }
        return Task.FromResult<IReadOnlyDictionary<string, ContainerUsage>>(usage);
    }
}
