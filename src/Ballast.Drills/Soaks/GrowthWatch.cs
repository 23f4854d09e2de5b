using Ballast.Drills.Reports;
using Ballast.Drills.Targets;

namespace Ballast.Drills.Soaks;

/// <summary>Follows what each host and each of its components uses.</summary>
internal sealed class GrowthWatch
{
    private const long MiB = 1 << 20;
    private const string Memory = "memory";
    private const string Handles = "handles";
    private readonly Dictionary<(string Owner, string Resource), Series> _series = [];

    public void Add(TimeSpan at, string host, HostUsage usage)
    {
        foreach (var same in usage.Processes.GroupBy(p => p.Component).Where(same => same.Key != "supervisor" && same.Count() == 1))
            Add(at, same.Single() with { Component = $"{same.Key}@{host}" });
        Of(host, Memory, Trend.Bytes, noise: 32 * MiB).Add(at, usage.Processes.Sum(p => p.MemoryBytes));
        Of(host, Handles, "", noise: 40).Add(at, usage.Processes.Sum(p => p.Handles));
        Of(host, "processes", "", noise: 2).Add(at, usage.Processes.Count);
        foreach (var (folder, bytes) in usage.DiskBytes)
            Of(host, $"disk: {folder}", Trend.Bytes, noise: 4 * MiB).Add(at, bytes);
    }

    public void Add(TimeSpan at, ProcessUsage process)
    {
        var life = $"{process.Id}/{process.StartTicks}";
        Of(process.Component, Memory, Trend.Bytes, noise: 8 * MiB).Add(at, process.MemoryBytes, life);
        Of(process.Component, Handles, "", noise: 10).Add(at, process.Handles, life);
        if (process.Threads is { } threads)
            Of(process.Component, "threads", "", noise: 10).Add(at, threads, life);
    }

    public IReadOnlyList<Trend> Trends() =>
        [
            .. _series
                .Select(series => series.Value.TrendOf(series.Key.Owner, series.Key.Resource))
                .OrderBy(trend => trend.Owner, StringComparer.Ordinal)
                .ThenBy(trend => trend.Resource, StringComparer.Ordinal),
        ];

    private Series Of(string owner, string resource, string unit, long noise) =>
        _series.GetValueOrDefault((owner, resource)) ?? (_series[(owner, resource)] = new(unit, noise));
}
