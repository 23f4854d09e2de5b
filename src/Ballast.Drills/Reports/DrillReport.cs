using System.Text.Json;
using System.Text.Json.Serialization;
using Ballast.Admin;
using Ballast.Admin.Files;
using Ballast.Admin.Status;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Linux;
using Ballast.Drills.Recordings;

namespace Ballast.Drills.Reports;

/// <summary>One run of <c>ballast drill</c>, as <c>report.json</c> has it.</summary>
public sealed record DrillReport(string Cluster, string Version, DateTimeOffset Started, int Seed, IReadOnlyList<ScenarioResult> Scenarios)
{
    private const string JsonFile = "report.json";
    private static readonly JsonCodec Format = new(
        new(JsonSerializerDefaults.Web)
        {
            WriteIndented = true,
            RespectNullableAnnotations = true,
            RespectRequiredConstructorParameters = true,
            Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
            Converters = { JsonCodec.CamelCase<Tone>(), JsonCodec.CamelCase<Verdict>(), JsonCodec.CamelCase<Growth>() },
        }
    );

    /// <summary>The cluster's hosts, in words.</summary>
    public string Hosts { get; init; } = "";

    /// <summary>How many results the finished drill has. There are fewer while it runs, or if it was cut short.</summary>
    public int Planned { get; init; }

    /// <summary>Null unless it is one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SoakSummary? Soak { get; init; }

    public string Summary =>
        $"{Count(Verdict.Passed)} passed, {Count(Verdict.Failed)} failed, {Count(Verdict.Skipped)} skipped "
        + $"in {(int)Duration.TotalMinutes} min {Duration.Seconds} s"
        + (Planned > Scenarios.Count ? $"; unfinished, with {Planned - Scenarios.Count} to go" : "")
        + (Soak?.Seconds - Duration.TotalSeconds is > 0 and var left ? $"; unfinished, with {Math.Ceiling(left / 60)} min to go" : "");

    private TimeSpan Duration => Scenarios is [.., var last] ? last.Finished - Started : TimeSpan.Zero;

    public int Count(Verdict verdict) =>
        (Soak, verdict) switch
        {
            ({ } soak, Verdict.Passed) => soak.Passed,
            ({ } soak, Verdict.Failed) => soak.Failed,
            _ => Scenarios.Count(s => s.Verdict == verdict),
        };

    /// <summary>A scenario's outcome over its rounds so far. A later pass does not hide a failure.</summary>
    internal LastDrill OutcomeOf(string scenario)
    {
        var rounds = Scenarios.Where(s => s.Scenario == scenario).ToList();
        var failed = rounds.Find(s => s.Verdict == Verdict.Failed);
        return new(scenario, failed is null, rounds[^1].Finished, failed?.Reason ?? "");
    }

    public string ToJson() => Format.Serialize(this);

    /// <summary>Writes <c>report.json</c> and <c>report.html</c>.</summary>
    public void Save(string folder)
    {
        Write(JsonFile, ToJson());
        Write("report.html", HtmlReport.Render(this));

        void Write(string name, string text)
        {
            var path = Path.Combine(Path.GetFullPath(folder), name);
            OutputFile.Create(path, () =>
            {
                Directory.CreateDirectory(folder);
                AtomicFile.Write(path, text, AtomicFile.Public);
            });
        }
    }

    /// <param name="path">The JSON file, or the folder that has it.</param>
    /// <exception cref="ClusterException">It is missing, or something else.</exception>
    public static DrillReport Load(string path)
    {
        try
        {
            var json = File.ReadAllText(Directory.Exists(path) ? Path.Combine(path, JsonFile) : path);
            return Format.Deserialize<DrillReport>(json) ?? throw new JsonException();
        }
        catch (Exception wrong) when (wrong is JsonException or FileNotFoundException or DirectoryNotFoundException)
        {
            throw new ClusterException($"there is no report of a drill at {path}", 2)
            {
                Hint = "ballast drill --all --report DIR writes one",
            };
        }
    }
}
