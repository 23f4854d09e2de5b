using Ballast.Admin;
using Ballast.Drills.Reports;
using Ballast.Drills.Targets;
using Ballast.Drills.Workloads;

namespace Ballast.Drills.Soaks;

/// <summary>Keeps the books of a soak, in a space that does not depend on its length.</summary>
internal sealed class Soak(IDrillTarget cluster, TimeSpan length, ISteps steps, TimeProvider time)
{
    /// <summary>The report has this many of the first rounds that failed, and as many of the latest.</summary>
    public const int KeptRounds = 20;

    private static readonly TimeSpan UsageTimeout = TimeSpan.FromMinutes(1);
    private readonly long _started = time.GetTimestamp();
    private readonly GrowthWatch _growth = new();
    private readonly HashSet<string> _unmeasured = [];

    /// <summary>For the line that says what is happening.</summary>
    public string Left => $", {Math.Max(0, Math.Ceiling((length - time.GetElapsedTime(_started)).TotalMinutes))} min left";

    /// <summary>Adds a round, and measures what the hosts use now that its faults are repaired.</summary>
    public async Task<DrillReport> AddAsync(DrillReport report, ScenarioResult round, CancellationToken cancel)
    {
        foreach (var host in cluster.Hosts)
            await MeasureAsync(host, cancel);
        _growth.Add(time.GetElapsedTime(_started), ProcessUsage.Of("drill", Environment.ProcessId, startTicks: 0));
        return With(report, round, _growth.Trends());
    }

    internal static DrillReport With(DrillReport report, ScenarioResult round, IReadOnlyList<Trend> trends)
    {
        ScenarioResult[] rounds = [.. report.Scenarios, round];
        var kept = rounds.Where(r => r.Verdict == Verdict.Failed).Take(KeptRounds).Concat(rounds.TakeLast(KeptRounds));
        return report with
        {
            Scenarios = [.. kept.DistinctBy(r => r.Round).OrderBy(r => r.Round)],
            Soak = report.Soak!.With(round) with { Trends = trends },
        };
    }

    private async Task MeasureAsync(string host, CancellationToken cancel)
    {
        var failure = await Outage.OfAsync(
            async token => _growth.Add(time.GetElapsedTime(_started), host, await cluster.UsageAsync(host, token)),
            UsageTimeout,
            time,
            cancel
        );
        if (failure is not null && !cancel.IsCancellationRequested && _unmeasured.Add(host))
            steps.Warn($"what {host} uses could not be measured: {failure}");
    }
}
