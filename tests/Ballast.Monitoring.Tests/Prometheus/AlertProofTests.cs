using Ballast.Admin;
using Ballast.Monitoring.Prometheus;

namespace Ballast.Monitoring.Tests.Prometheus;

public sealed class AlertProofTests
{
    /// <summary>The fault lasts from 100 to 120, and it is 150 now.</summary>
    [Theory]
    [InlineData(5, 5, 105, 110, 115, 120)]
    [InlineData(20, 10, 90, 95, 120, 125)]
    [InlineData(null, null, 95, 100, 105, 110)]
    [InlineData(null, null, 100, 105)]
    [InlineData(15, 10, 100, 115, 120, 125)]
    [InlineData(null, null, 140)]
    [InlineData(35, null, 135, 140, 145, 150)]
    public void An_alert_must_begin_during_the_fault_and_end(int? fired, int? ended, params int[] firing)
    {
        var alert = new Rule { Alert = "Down", Annotations = { ["drills"] = "lost" } };
        var drill = new AlertProof.Drill("lost", DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddSeconds(130), 100, 120);
        var episodes = AlertProof.Episodes([.. firing], now: 150);

        Assert.Equal(new("Down", "lost", fired, ended), AlertProof.Judge(alert, [drill], episodes));
        Assert.Null(AlertProof.Judge(alert, [drill with { Scenario = "other" }], episodes));
    }

    [Fact]
    public async Task A_folder_stands_for_the_report_in_it()
    {
        using var folder = new TemporaryFolder();
        using var unused = new PrometheusApi(new Uri("http://127.0.0.1:1"));
        var (file, cancel) = (Path.Combine(folder.Path, "report.json"), TestContext.Current.CancellationToken);
        await File.WriteAllTextAsync(file, "<html>", cancel);
        var proof = new AlertProof(unused, TimeProvider.System);

        var refusal = await Assert.ThrowsAsync<ClusterException>(() => proof.CheckAsync(folder.Path, cancel));

        Assert.Equal($"{file} is not the report.json of a drill", refusal.Message);
    }
}
