using Ballast.Drills.Stages;

namespace Ballast.Drills.Scenarios;

internal sealed class ControlPlaneFrozen()
    : ControlPlaneFailure(
        "control-plane-frozen",
        "Every process of the control plane with the leading scheduler hangs, as when its machine is paused, and wakes up again."
    )
{
    internal override async Task PlayAsync(Stage stage)
    {
        stage.RequireQuorum();
        stage.RequireStandby();
        var hosts = stage.Hosts;
        await stage.UntilReplaceableAsync(Target.Scheduler, Target.ControllerManager);
        var host = stage.LeaderOf(Target.Scheduler);
        stage.Fault($"freeze {host}");
        stage.Repairs.Add($"resume {host}", () => hosts.HealAsync(host));
        await hosts.FreezeAsync(host);
        stage.Struck();
        await stage.ExpectNewLeaderAsync(LimitOn(stage.Target, Replaced), Target.Scheduler);
        await stage.HoldAsync(seconds: 20);
    }
}
