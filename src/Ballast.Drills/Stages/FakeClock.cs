using System.Globalization;
using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Linux;

namespace Ballast.Drills.Stages;

/// <summary>A wall clock for some hosts of <c>up</c> alone, by libfaketime. It does not reach etcd, because Go bypasses libc.</summary>
internal sealed class FakeClock(Stage stage, IReadOnlyList<Host> hosts)
{
    private readonly string _offset = Path.Combine(stage.Up.EtcdHosts.Folder, "drill-clock");

    private string Names => string.Join(", ", hosts.Select(host => host.Name));

    private (string, string)[] Variables =>
        [
            ("LD_PRELOAD", "/usr/$LIB/faketime/libfaketimeMT.so.1"),
            ("FAKETIME_TIMESTAMP_FILE", _offset),
            ("FAKETIME_CACHE_DURATION", "1"),
            ("FAKETIME_DONT_FAKE_MONOTONIC", "1"),
            ("FAKETIME_FORCE_MONOTONIC_FIX", "0"),
            ("FAKETIME_DISABLE_SHM", "1"),
            ("NO_FAKE_STAT", "1"),
        ];

    /// <summary>Call it first. After the scenario, the hosts are restarted with the real clock, one at a time.</summary>
    public async Task PrepareAsync()
    {
        await stage.InstallAsync("faketime");
        Set(TimeSpan.Zero);
        stage.Cleanups.Add($"restart {Names} with the real clock", async () =>
        {
            foreach (var host in hosts)
            {
                await RestartAsync([host], []);
                await stage.InsistAsync(stage.Target.ProblemAsync);
            }
            File.Delete(_offset);
        });
    }

    public void Set(TimeSpan ahead) =>
        AtomicFile.Write(_offset, string.Create(CultureInfo.InvariantCulture, $"+{ahead.TotalSeconds:0}\n"), AtomicFile.Public);

    /// <summary>Restarts all the hosts at once, with this clock.</summary>
    public Task BootAsync() => RestartAsync(hosts, Variables);

    private async Task RestartAsync(IReadOnlyList<Host> some, (string, string)[] variables)
    {
        await Task.WhenAll(some.Select(host => stage.Hosts.ShutDownAsync(host.Name)));
        foreach (var host in some)
            (stage.Up.Hosts.Single(h => h.Host.Name == host.Name).Daemon with { Variables = variables }).EnsureRunning(host.Paths);
    }
}
