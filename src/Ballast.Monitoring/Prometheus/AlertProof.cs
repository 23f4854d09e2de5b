using System.Text.Json;
using Ballast.Admin;
using Ballast.ApiMachinery.Serialization;

namespace Ballast.Monitoring.Prometheus;

/// <summary>What an alert did in one of its drills.</summary>
/// <param name="Alert">Its name.</param>
/// <param name="Drill">The scenario.</param>
/// <param name="FiredAfter">Seconds from the fault; null if the drill did not set it off.</param>
/// <param name="EndedAfter">Seconds from the repair; null if it has not ended.</param>
public sealed record AlertVerdict(string Alert, string Drill, int? FiredAfter, int? EndedAfter)
{
    public bool Passed => FiredAfter is not null && EndedAfter is not null;
}

/// <summary>Compares the report of a drill with the history of alerts: did each one fire in a drill that it is for, and end?</summary>
public sealed class AlertProof(PrometheusApi prometheus, TimeProvider time)
{
    /// <summary>How often the Prometheus of a drill has to scrape: a fault lasts only seconds.</summary>
    public const int ScrapeSeconds = 5;

    /// <summary>A scrape, its timeout and an evaluation, in seconds.</summary>
    private const int Lag = 3 * ScrapeSeconds;

    /// <summary>Rules look back for up to a minute, so their alerts outlast the fault.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    /// <summary>One verdict for each alert whose drill is in the report. After a recent drill, waits for its alerts to end.</summary>
    /// <exception cref="ClusterException">The file is not a report, or Prometheus cannot be asked.</exception>
    public async Task<IReadOnlyList<AlertVerdict>> CheckAsync(string reportFile, CancellationToken cancel)
    {
        var drills = Read(reportFile);
        var alerts = RuleFile.Load().Alerts().ToList();
        var deadline = drills.Max(d => d.Finished) + Timeout;
        while (true)
        {
            var now = time.GetUtcNow();
            var history = await HistoryAsync(since: drills.Min(d => d.Started) - Timeout, now, cancel);
            AlertVerdict[] verdicts = [.. alerts.Select(alert => Judge(alert, drills, history[alert.Alert!])).OfType<AlertVerdict>()];
            if (verdicts.All(v => v.Passed) || now > deadline)
                return verdicts;
            await Task.Delay(TimeSpan.FromSeconds(ScrapeSeconds), time, cancel);
        }
    }

    /// <summary>
    /// An alert that was already firing before the fault proves nothing. Neither does one that is over within <see cref="Lag"/>: it may
    /// come from a scrape during the scenario before. Null if none of its drills was run.
    /// </summary>
    internal static AlertVerdict? Judge(Rule alert, IEnumerable<Drill> drills, IEnumerable<Episode> episodes) =>
        (
            from drill in drills
            where alert.Drills().Contains(drill.Scenario)
            let started = drill.Started.ToUnixTimeMilliseconds() / 1000.0
            let fault = started + drill.FaultAt
            let repair = started + drill.RepairedAt ?? drill.Finished.ToUnixTimeSeconds()
            let episode = episodes
                .Where(e => e.From >= fault && e.From <= repair + Lag && (e.Until is null || e.Until > fault + Lag))
                .MinBy(e => e.From)
            select new AlertVerdict(alert.Alert!, drill.Scenario, (int?)(episode?.From - fault), (int?)(episode?.Until - repair))
        ).MaxBy(verdict => (verdict.Passed, verdict.FiredAfter is not null));

    /// <summary>Splits the times at which one series was firing wherever an evaluation found it quiet.</summary>
    internal static IEnumerable<Episode> Episodes(IReadOnlyList<double> firing, double now)
    {
        var all = firing.ToHashSet();
        return firing
            .Where(t => !all.Contains(t - ScrapeSeconds))
            .Zip(firing.Where(t => !all.Contains(t + ScrapeSeconds)), (first, last) =>
                new Episode(first, last + ScrapeSeconds < now ? last + ScrapeSeconds : null)
            );
    }

    private async Task<ILookup<string, Episode>> HistoryAsync(DateTimeOffset since, DateTimeOffset now, CancellationToken cancel) =>
        (
            from series in await prometheus.QueryAsync(
                $"ALERTS{{alertstate='firing'}}[{(now - since).TotalSeconds:0}s:{ScrapeSeconds}s]",
                cancel
            )
            let firing = series.GetProperty("values").EnumerateArray().Select(sample => sample[0].GetDouble()).ToList()
            from episode in Episodes(firing, now.ToUnixTimeSeconds())
            select (Alert: series.GetProperty("metric").GetProperty("alertname").GetString()!, Episode: episode)
        ).ToLookup(e => e.Alert, e => e.Episode);

    private static Drill[] Read(string path)
    {
        var file = Directory.Exists(path) ? Path.Combine(path, "report.json") : path;
        try
        {
            var report = JsonCodec.Web.Deserialize<Report>(File.ReadAllText(file));
            Drill[] played = [.. (report?.Scenarios ?? []).Where(drill => drill?.FaultAt > 0)];
            return played.Length > 0 ? played : throw new ClusterException($"{file} has no scenario that injected a fault", 2);
        }
        catch (JsonException)
        {
            throw new ClusterException($"{file} is not the report.json of a drill", 2);
        }
    }

    /// <summary>In Unix seconds. It has no end while the alert fires.</summary>
    internal sealed record Episode(double From, double? Until);

    /// <summary>Fault and repair are in seconds after the start.</summary>
    internal sealed record Drill(string Scenario, DateTimeOffset Started, DateTimeOffset Finished, double? FaultAt, double? RepairedAt);

    internal sealed record Report(Drill[]? Scenarios);
}
