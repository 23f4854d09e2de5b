using Ballast.Drills.Checks;
using Ballast.Drills.Recordings;
using Ballast.Drills.Stages;

namespace Ballast.Drills.Scenarios;

internal sealed class RollingRestart()
    : Scenario("rolling-restart", "Every host is shut down in order and booted again, one at a time, as for a kernel update.")
{
    internal override IReadOnlyList<Limit> Limits =>
        [
            OnlyWritesInFlightFail,
            Measure.ApiStall.AtMost(5),
            Measure.WatchGap.AtMost(5),
            Measure.SchedulerStall.AtMost(8),
            Measure.ControllerStall.AtMost(8),
            ApplicationUnharmed,
        ];

    internal override async Task PlayAsync(Stage stage)
    {
        var hosts = stage.Hosts;
        stage.RequireQuorum();
        stage.RequireStandby();
        Stage.Require(stage.Target.Workers.Count != 1, "it needs at least two workers");
        Stage.Require(stage.Target.Cluster.Balancers.Count != 1, "it needs two load balancers in front");

        // Every move of the endpoint breaks all connections. If its holder goes last, it moves only once.
        var holder = stage.Parts(StateChange.Balancers, Tone.Leading);
        foreach (var name in stage.Target.Cluster.Hosts.OrderBy(name => holder.Contains(name)))
        {
            stage.Target.Application?.Avoid([name]);
            stage.Fault($"shut down {name}");
            stage.Repairs.Add($"start {name}", () => hosts.StartAsync(name));
            await hosts.ShutDownAsync(name);
            await stage.Repairs.RunAsync();
            await stage.SettleAsync();
        }
    }
}
