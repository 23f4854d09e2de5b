using System.Diagnostics;
using Ballast.Admin.Hosts;
using Ballast.Bench.Load.Reporting;
using Ballast.Bench.Load.Workloads;

namespace Ballast.Bench.Load.Measuring;

/// <summary>What idle processes cost, all during the same seconds.</summary>
internal sealed class AtRest
{
    private readonly List<(Pass Pass, RestWorks Works, IReadOnlyList<int> Ids, Func<Figures> Memory)> _subjects = [];

    /// <summary>One process, by its resident memory: upstream's have nobody to share pages with, so ours get no credit for that.</summary>
    public void Add(Pass pass, RestWorks works, ServerProcesses process) =>
        _subjects.Add(
            (pass, works, process.Ids, () =>
                new() { MebiBytes = process.MebiBytes, Details = { ["without pages of files, MiB"] = process.AnonymousMebiBytes } }
            )
        );

    /// <summary>All processes of a host, by their proportional memory, as <c>ballast status</c> shows it.</summary>
    public void Add(Pass pass, RestWorks works, HostProcesses host) =>
        _subjects.Add(
            (pass, works, [.. host.List().Select(p => p.Id)], () =>
                new() { MebiBytes = host.List().Sum(p => p.MemoryBytes()) / (1024.0 * 1024) }
            )
        );

    public async Task MeasureAsync(TimeSpan window, CancellationToken cancel)
    {
        var before = _subjects.SelectMany(s => s.Ids).Distinct().ToDictionary(id => id, CpuOf);
        var started = Stopwatch.GetTimestamp();
        await Task.Delay(window, cancel);
        var used = before.ToDictionary(p => p.Key, p => (CpuOf(p.Key) - p.Value) / Stopwatch.GetElapsedTime(started));
        foreach (var (pass, works, ids, memory) in _subjects)
        {
            if (ids.All(id => used[id] is null))
            {
                pass.FailRest([works.Cpu, works.Memory], new WorkloadException("its process has ended"));
                continue;
            }
            pass.Add(works.Cpu, new() { PercentOfCore = 100 * ids.Sum(id => used[id]) });
            pass.Add(works.Memory, memory());
        }
    }

    private static TimeSpan? CpuOf(int id) => new ServerProcesses([id]).Cpu;
}
