using Ballast.Drills.Checks;
using Ballast.Drills.Recordings;
using Ballast.Drills.Stages;

namespace Ballast.Drills.Scenarios;

internal sealed class RollingRestart()
    : Scenario("rolling-restart", "Every host is shut down in order and booted again, one at a time, as for a kernel update.")
{
    internal override IReadOnlyList<Limit> Limits =>
        [NothingFails, .. ClientsWait(seconds: 3), .. CanariesWait(seconds: 6), ApplicationUnharmed];

    /// <summary>It does not send its clients away before the endpoint moves.</summary>
    private protected override IReadOnlyList<Limit> BehindAnotherBalancer =>
        [OnlyWritesInFlightFail, .. ClientsWait(seconds: 5), .. CanariesWait(seconds: 8)];

    internal override async Task PlayAsync(Stage stage)
    {
        var hosts = stage.Hosts;
        stage.RequireQuorum();
        stage.RequireStandby();
        Stage.Require(stage.Target.Workers.Count != 1, "it needs at least two workers");
        Stage.Require(stage.Target.Cluster.Balancers.Count != 1, "it needs two load balancers in front");

        if (stage.Target.HasBuiltinFront)
            stage.Workload.AddBareConnections();

        // If the holder of the endpoint goes last, that moves only once.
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
