using Ballast.Drills.Stages;

namespace Ballast.Drills.Scenarios;

internal sealed class ControlPlaneLost()
    : ControlPlaneFailure("control-plane-lost", "The control plane with the leading scheduler loses power, and boots again.")
{
    internal override async Task PlayAsync(Stage stage)
    {
        stage.RequireQuorum();
        await stage.PowerOffAsync(stage.LeaderOf(Target.Scheduler));
        await stage.ExpectNewLeaderAsync(LimitOn(stage.Target, Replaced), Target.Scheduler);
        await stage.HoldAsync();
    }
}
