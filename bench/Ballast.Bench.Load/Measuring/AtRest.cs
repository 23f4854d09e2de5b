using System.Diagnostics;
using Ballast.Admin.Hosts;
using Ballast.Bench.Load.Reporting;
using Ballast.Bench.Load.Workloads;

namespace Ballast.Bench.Load.Measuring;

/// <summary>What idle processes cost, all during the same seconds.</summary>
internal sealed class AtRest
{
    private readonly List<Subject> _subjects = [];

    /// <summary>One process, by its resident memory: upstream's have nobody to share pages with, so ours get no credit for that.</summary>
    public void Add(Pass pass, RestWorks works, ServerProcesses process) =>
        _subjects.Add(
            new(pass, works, process.Ids, Parts: [], () =>
                new() { MebiBytes = process.MebiBytes, Details = { ["without pages of files, MiB"] = process.AnonymousMebiBytes } }
            )
        );

    /// <summary>All processes of a host, by their proportional memory, as <c>ballast status</c> shows it.</summary>
    public void Add(Pass pass, RestWorks works, HostProcesses host)
    {
        var parts = host.List();
        _subjects.Add(new(pass, works, [.. parts.Select(p => p.Id)], parts, Memory));

        Figures Memory()
        {
            var each = ByComponent(host.List(), "MiB", p => p.MemoryBytes() / (1024.0 * 1024));
            return new() { MebiBytes = each.Values.Sum(), Details = each };
        }
    }

    public async Task MeasureAsync(TimeSpan window, CancellationToken cancel)
    {
        var before = _subjects.SelectMany(s => s.Ids).Distinct().ToDictionary(id => id, CpuOf);
        var started = Stopwatch.GetTimestamp();
        await Task.Delay(window, cancel);
        var percent = before.ToDictionary(p => p.Key, p => 100 * (CpuOf(p.Key) - p.Value) / Stopwatch.GetElapsedTime(started));
        foreach (var (pass, works, ids, parts, memory) in _subjects)
        {
            // Some of a host's processes, such as nft, last only a moment.
            if (ids.All(id => percent[id] is null))
            {
                pass.FailRest([works.Cpu, works.Memory], new WorkloadException("its process has ended"));
                continue;
            }
            pass.Add(
                works.Cpu,
                new() { PercentOfCore = ids.Sum(id => percent[id]), Details = ByComponent(parts, "%", p => percent[p.Id]) }
            );
            pass.Add(works.Memory, memory());
        }
    }

    private static Dictionary<string, double?> ByComponent(IEnumerable<HostProcess> parts, string unit, Func<HostProcess, double?> cost) =>
        parts.GroupBy(p => p.Component).OrderBy(g => g.Key, StringComparer.Ordinal).ToDictionary(g => $"{g.Key}, {unit}", g => g.Sum(cost));

    private static TimeSpan? CpuOf(int id) => new ServerProcesses([id]).Cpu;

    /// <param name="Parts">The processes of a host, which are also reported one by one.</param>
    private sealed record Subject(
        Pass Pass,
        RestWorks Works,
        IReadOnlyList<int> Ids,
        IReadOnlyList<HostProcess> Parts,
        Func<Figures> Memory
    );
}
