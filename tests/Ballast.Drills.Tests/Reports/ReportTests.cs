using Ballast.Admin;
using Ballast.Drills.Recordings;
using Ballast.Drills.Reports;

namespace Ballast.Drills.Tests.Reports;

public sealed class ReportTests
{
    [Fact]
    public void A_saved_report_is_read_back_and_its_page_escapes_what_servers_said()
    {
        using var folder = new TemporaryFolder();
        var report = Report(
            Result(Verdict.Failed, 9) with
            {
                FaultAt = 2,
                RepairedAt = 7,
                Breaches = [new("one leader", "<script>", ["<script>"])],
                Timeline = [new("Requests", "client-1", [new(0, 10, "\"><script>", Tone.Bad)])],
            }
        );

        report.Save(folder.Path);

        Assert.Equal(report.ToJson(), DrillReport.Load(folder.Path).ToJson());
        var page = File.ReadAllText(Path.Combine(folder.Path, "report.html"));
        Assert.DoesNotContain("<script", page, StringComparison.Ordinal);
        Assert.Contains("class=fault style='left:20%;width:50%'", page, StringComparison.Ordinal);
    }

    [Fact]
    public void A_report_that_cannot_be_written_says_why()
    {
        using var folder = new TemporaryFolder();
        var (file, json) = (Path.Combine(folder.Path, "file"), Path.Combine(folder.Path, "report.json"));
        File.WriteAllText(file, "");
        Directory.CreateDirectory(json);

        Assert.Equal($"{file}/report.json cannot be written: {file} is not a folder", Refusal(file));
        Assert.Equal($"{json} cannot be written: it is a folder", Refusal(folder.Path));

        static string Refusal(string to) => Assert.Throws<ClusterException>(() => Report(Result(Verdict.Failed, 9)).Save(to)).Message;
    }

    [Theory]
    [InlineData("{}")]
    [InlineData("null")]
    [InlineData("<html>")]
    public void Another_file_is_refused(string content)
    {
        using var folder = new TemporaryFolder();
        File.WriteAllText(Path.Combine(folder.Path, "report.json"), content);

        Assert.Equal(2, Assert.Throws<ClusterException>(() => DrillReport.Load(folder.Path)).ExitCode);
    }

    [Fact]
    public void A_round_that_passes_does_not_hide_one_that_failed()
    {
        var outcome = Report(Result(Verdict.Failed, 9) with { Reason = "too slow" }, Result(Verdict.Passed, 2)).OutcomeOf("x");

        Assert.Equal((false, "too slow"), (outcome.Passed, outcome.Reason));
        Assert.True(Report(Result(Verdict.Skipped, 0), Result(Verdict.Passed, 2)).OutcomeOf("x").Passed);
    }

    [Fact]
    public void The_overview_says_which_round_failed_and_why_and_that_the_drill_was_cut_short()
    {
        var report = Report(Result(Verdict.Failed, 9) with { Round = 2, Reason = "too slow" }) with { Planned = 3 };

        var overview = HtmlReport.Render(report).Split("<section")[0];

        Assert.All(["x #2", "too slow", "over'>9.0 s", "unfinished, with 2 to go"], part =>
            Assert.Contains(part, overview, StringComparison.Ordinal)
        );
    }

    [Fact]
    public void A_comparison_takes_the_worst_round_and_ignores_noise()
    {
        var before = Report(Result(Verdict.Passed, 2));

        Assert.Empty(Difference.Between(before, Report(Result(Verdict.Passed, 2.9))));
        Assert.Equal(
            [new("x", "verdict", "passed", "failed", Difference.Regression), new Difference("x", "API stall", "2.0 s", "9.0 s", "worse")],
            Difference.Between(before, Report(Result(Verdict.Failed, 9), Result(Verdict.Passed, 2)))
        );
    }

    [Fact]
    public void A_failure_is_printed_with_its_guarantee_its_window_and_its_command() =>
        Assert.Equal(
            ["  ✗ one leader: why", "    seen", "  repeat it: again"],
            ResultTable.Lines(Result(Verdict.Failed, 1) with { Breaches = [new("one leader", "why", ["seen"])], Repeat = "again" }).Skip(1)
        );

    private static DrillReport Report(params ScenarioResult[] results) => new("test", "v1", default, 1, results);

    private static ScenarioResult Result(Verdict verdict, double stall) =>
        new("x", "", verdict, default, default) { Measurements = [new("API stall", "", "s", stall, 8)] };
}
