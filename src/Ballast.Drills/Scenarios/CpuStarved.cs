using Ballast.Admin.Hosts;
using Ballast.Drills.Stages;

namespace Ballast.Drills.Scenarios;

/// <summary>Signals, and not a quota: a share of a processor that starves one machine's host is plenty for another's.</summary>
internal sealed class CpuStarved()
    : Unsteady(
        "cpu-starved",
        "A worker and the host of the leading controller manager run for only half a second at a time, and wait a second for their turn."
    )
{
    protected override Task<Func<Task>> BeginAsync(Stage stage, string[] hosts)
    {
        var starved = hosts.Select(host => new HostProcesses(stage.FilesOf(host).Paths)).ToList();
        stage.Fault($"let {string.Join(" and ", hosts)} run for 0.5 s of every 1.5 s");
        stage.Repairs.Add($"resume {string.Join(" and ", hosts)}", () => starved.ForEach(host => host.Resume()));
        return Task.FromResult(TurnAsync);

        async Task TurnAsync()
        {
            starved.ForEach(host => host.Pause());
            await stage.PauseAsync(1);
            starved.ForEach(host => host.Resume());
            await stage.PauseAsync(0.5);
        }
    }
}
