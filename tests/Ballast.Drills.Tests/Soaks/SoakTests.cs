using Ballast.Admin.Hosts;
using Ballast.Drills.Recordings;
using Ballast.Drills.Reports;
using Ballast.Drills.Soaks;
using Ballast.Drills.Targets;

namespace Ballast.Drills.Tests.Soaks;

public sealed class SoakTests
{
    [Fact]
    public void A_long_soak_counts_every_round_but_keeps_only_the_first_failures_and_the_latest()
    {
        using var folder = new TemporaryFolder();
        var report = new DrillReport("test", "v1", default, 1, []) { Soak = new(3600) };
        Trend[] trends =
        [
            new("etcd@a", "handles", "", Growth.Grows, 90, 0)
            {
                From = 20,
                To = 80,
                PerHour = 99,
            },
        ];

        foreach (var round in Enumerable.Range(1, 1000))
            report = Soak.With(report, Round(round, round % 10 == 0 ? Verdict.Failed : Verdict.Passed), trends);
        report.Save(folder.Path);

        Assert.Equal((900, 100, 5000), (report.Count(Verdict.Passed), report.Count(Verdict.Failed), report.Soak!.Faults));
        Assert.Equal([.. Enumerable.Range(1, 20).Select(i => i * 10), .. Enumerable.Range(981, 20)], report.Scenarios.Select(s => s.Round));
        Assert.Contains("Worst: API stall 499.0 s.", report.Soak.Lines());
        Assert.Contains("  ↗ etcd@a, handles: from 20 to 80, 99 an hour", report.Soak.Lines());
        Assert.Contains("unfinished, with 60 min to go", report.Summary, StringComparison.Ordinal);
        Assert.Equal(report.ToJson(), DrillReport.Load(folder.Path).ToJson());
    }

    [Fact]
    public void A_failure_leaves_its_faults_by_the_clock_its_observations_and_the_logs_of_its_time()
    {
        using var folder = new TemporaryFolder();
        var host = new Host("a", System.Net.IPAddress.Loopback, new(Path.Combine(folder.Path, "a")));
        var (report, started) = (Path.Combine(folder.Path, "report"), new DateTimeOffset(2020, 1, 2, 3, 4, 5, TimeSpan.Zero));
        Directory.CreateDirectory(host.Paths.Logs);
        File.WriteAllText(host.Paths.DaemonLog("kubelet"), "why");
        File.WriteAllText(host.Paths.DaemonLog("old"), "");
        File.SetLastWriteTimeUtc(host.Paths.DaemonLog("old"), started.UtcDateTime.AddHours(-1));
        var seen = new Recording(TimeProvider.System);
        seen.Attempts.Enqueue(new("client-1", Traffic.Writes, 3, 4, "refused"));
        var evidence = new Evidence(report, [host]);

        evidence.Keep(Round(1, Verdict.Passed), seen);
        evidence.Keep(Round(2, Verdict.Failed) with { Started = started, Notes = [new(2.5, "freeze a")] }, seen);

        Assert.Contains("2020-01-02T03:04:07.50Z  soak #2: freeze a", File.ReadAllLines($"{report}/faults.log"));
        var kept = Assert.Single(Directory.GetDirectories(report));
        Assert.Contains("after 1.00 s, refused", File.ReadAllText($"{kept}/observations.log"), StringComparison.Ordinal);
        Assert.Equal("why", File.ReadAllText(Assert.Single(Directory.GetFiles($"{kept}/a"))));
    }

    [Fact]
    public async Task Usage_has_the_folders_that_a_host_has_and_the_handles_of_a_process()
    {
        using var folder = new TemporaryFolder();
        var paths = new HostPaths(folder.Path);
        Directory.CreateDirectory(paths.Logs);
        await File.WriteAllBytesAsync(
            paths.DaemonLog("kubelet"),
            System.Security.Cryptography.RandomNumberGenerator.GetBytes(1 << 20),
            TestContext.Current.CancellationToken
        );

        var (name, bytes) = Assert.Single((await HostUsage.ReadAsync(paths, TestContext.Current.CancellationToken)).DiskBytes);

        Assert.Equal("logs", name);
        Assert.InRange(bytes, 1 << 20, 2 << 20);
        Assert.True(ProcessUsage.Of("test", Environment.ProcessId, 0) is { Handles: > 2, MemoryBytes: > 1 << 20, Threads: > 2 });
    }

    [Fact]
    public void Threads_that_pile_up_are_reported()
    {
        var watch = new GrowthWatch();

        foreach (var minute in Enumerable.Range(0, 60))
            watch.Add(TimeSpan.FromMinutes(minute), new("kubelet@a", 1, 1, 1 << 20, 20) { Threads = 10 + minute });

        var growing = Assert.Single(watch.Trends(), trend => trend.Growth == Growth.Grows);
        Assert.Equal("kubelet@a, threads: from 15 to 51, 60 an hour", growing.ToString());
    }

    private static ScenarioResult Round(int round, Verdict verdict) =>
        new("soak", "", verdict, default, default)
        {
            Round = round,
            Faults = 5,
            Measurements = [new("API stall", "", "s", round % 500, 25)],
        };
}
