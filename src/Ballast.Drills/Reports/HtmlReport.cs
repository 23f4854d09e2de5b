using System.Net;
using Ballast.Drills.Checks;

namespace Ballast.Drills.Reports;

/// <summary>The report as one page that has no scripts and loads nothing.</summary>
internal static class HtmlReport
{
    private static readonly int[] TickSeconds = [1, 2, 5, 10, 20, 60, 300, 900];

    public static string Render(DrillReport report) =>
        $"""
            <!doctype html>
            <html lang="en">
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
            <title>Drill of {Text(report.Cluster)}</title>
            <style>{Style()}</style>
            <h1>Drill of cluster “{Text(report.Cluster)}”: {report.Summary}</h1>
            <p class="quiet">{report.Started:u} · Ballast {Text(report.Version)} · {Text(report.Hosts)} · seed {report.Seed}</p>
            <p>Each scenario breaks something while clients keep using the cluster, and then repairs it.
            It passes if it stays within its own limits, and if these guarantees hold:</p>
            <ul>{Each(Guarantees.All, g => $"<li><b>{g.Name}</b>: {g.Meaning}")}</ul>
            {(report.Soak is { } soak ? Soak(soak) : "")}
            <p>Each cell is <i>measured / limit</i>. A single number has no limit in that scenario:
            without a quorum, for example, writes are meant to fail.</p>
            <div class="wide"><table>
            <tr><th>scenario<th>verdict{Each(ResultTable.Columns, c => Heading(c.Measure))}
            {Each(report.Scenarios.Index(), s => Overview(s.Index, s.Item))}
            </table></div>
            <p>In the timelines, each <i>client</i> writes, reads and watches over one connection to the cluster's endpoint.
            <i>New connections</i> dials for every request. <i>Scheduler</i> and <i>controllers</i> are small jobs that only those
            components can finish. <i>Application</i> asks a web server that runs on the workers.</p>
            {Each(report.Scenarios.Index(), s => Section(s.Index, s.Item))}
            </html>
            """;

    private static string Soak(SoakSummary soak) =>
        $"""
            <p>{string.Join("<br>", soak.Lines().Select(Text))}</p>
            <details><summary>Memory, handles, threads and disk of every host and component</summary><div class="wide"><table>
            <tr><th>owner<th>resource<th>verdict<th class=number>from<th class=number>to<th class=number>an hour
            <th class=number>minutes judged<th class=number>latest<th class=number>restarts
            {Each(soak.Trends, Developed)}
            </table></div></details>
            <p>Below are the first {Soaks.Soak.KeptRounds} rounds that failed, and the latest {Soaks.Soak.KeptRounds}.</p>
            """;

    private static string Developed(Trend t) =>
        $"<tr{(t.Growth == Growth.Grows ? " class=Degraded" : "")}><td>{Text(t.Owner)}<td>{Text(t.Resource)}<td>{t.Growth}"
        + Each([t.Format(t.From), t.Format(t.To), t.Format(t.PerHour), $"{t.Minutes}", t.Format(t.Latest), $"{t.Restarts}"], number =>
            $"<td class=number>{number}"
        );

    private static string Heading(Measure measure) => $"<th class=number title='{Text(measure.Meaning)}'>{measure.Name}";

    private static string Overview(int index, ScenarioResult result) =>
        $"""<tr><td><a href="#s{index}">{Text(result.Title)}</a><td>{Badge(result.Verdict)}"""
        + Each(ResultTable.Columns, c => Cell(result.Measurements.FirstOrDefault(m => m.Name == c.Measure.Name)))
        + (result.Reason.Length == 0 ? "" : $"<tr><td><td class=reason colspan={ResultTable.Columns.Count + 1}>{Text(result.Reason)}");

    private static string Cell(Measurement? m) =>
        m switch
        {
            null or { Value: null } => "<td class=number>-",
            { Limit: null } => $"<td class=number>{m.Format(m.Value)}",
            _ => $"<td class='number{(m.Value > m.Limit ? " over" : "")}'>{m.Format(m.Value)} <span class=quiet>/ {m.Limit}</span>",
        };

    private static string Section(int index, ScenarioResult result) =>
        $"""
            <section id="s{index}">
            <h2>{Text(result.Title)} {Badge(result.Verdict)}</h2>
            <p>{Text(result.Description)}</p>
            {Each(result.Breaches, Failure)}
            {(result.Timeline.Count == 0 ? $"<p>Not played: {Text(result.Reason)}.</p>" : Timeline(result) + Details(result))}
            </section>
            """;

    private static string Failure(Breach breach) =>
        $"<div class=breach><b>{Text(breach.Guarantee)}</b>: {Text(breach.Reason)}<pre>{Each(breach.Window, Text)}</pre></div>";

    private static string Details(ScenarioResult result) =>
        $"""
            <div class="details wide">
            <table><tr><th class=number>at<th>what happened
            {Each(result.Notes, n => $"<tr><td class=number>{n.At:0.0} s<td class=prose>{Text(n.Text)}")}</table>
            <table><tr><th>measure<th class=number>measured<th class=number>limit<th>meaning
            {Each(result.Measurements, Measured)}</table>
            </div>
            <p class="quiet">Started {result.Started:u}. Checked {result.Requests} requests and {result.WatchEvents} watch events.
            To repeat it: <code>{Text(result.Repeat)}</code></p>
            """;

    private static string Measured(Measurement m) =>
        $"<tr{(m.Value > m.Limit ? " class=over" : "")}><td>{Text(m.Name)}<td class=number>{m.Format(m.Value)}"
        + $"<td class=number>{m.Format(m.Limit)}<td class='quiet prose'>{Text(m.Meaning)}";

    private static string Timeline(ScenarioResult result)
    {
        var end = Math.Max(1, result.Timeline.SelectMany(lane => lane.Stretches).Max(s => s.To));
        var step = TickSeconds.FirstOrDefault(seconds => end / seconds < 14, 3600);
        var ticks = Each(Enumerable.Range(0, (int)(end * 0.96 / step) + 1), i => $"<u {Place(i * step, i * step)}>{i * step} s</u>");
        var band = result.FaultAt is { } fault ? $"<div class=fault {Place(fault, result.RepairedAt ?? end)}>fault</div>" : "";
        return $"""
            <div class="wide"><div class="timeline">
            {Each(result.Timeline.GroupBy(lane => lane.Group), group => $"<h3>{Text(group.Key)}</h3>{Each(group, Row)}")}
            <div class="overlay">{ticks}{band}</div>
            </div></div>
            <p class="legend"><span class=Good>served, healthy</span> <span class=Leading>in charge</span>
            <span class=Degraded>slow, degraded</span> <span class=Bad>failed, down</span>
            The band lasts from the fault to the start of its repair. Point at a bar for details.</p>
            """;

        string Row(Lane lane) => $"<div class=lane><span>{Text(lane.Name)}</span><div>{Each(lane.Stretches, Bar)}</div></div>";

        string Bar(Stretch s) =>
            $"""<i class={s.Tone} {Place(s.From, s.To)} title="{s.From:0.0} to {s.To:0.0} s {Text(s.State)}">{Text(s.State)}</i>""";

        string Place(double from, double to) => $"style='left:{from / end * 100:0.##}%;width:{(to - from) / end * 100:0.##}%'";
    }

    private static string Badge(Verdict verdict) => $"<span class='badge {verdict}'>{verdict}</span>";

    private static string Each<T>(IEnumerable<T> items, Func<T, string> render) => string.Join('\n', items.Select(render));

    private static string Text(string text) => WebUtility.HtmlEncode(text);

    private static string Style()
    {
        using var reader = new StreamReader(typeof(HtmlReport).Assembly.GetManifestResourceStream(typeof(HtmlReport), "report.css")!);
        return reader.ReadToEnd();
    }
}
