using Ballast.Drills.Checks;
using Ballast.Drills.Stages;

namespace Ballast.Drills.Scenarios;

internal sealed class ControlPlaneLost()
    : Scenario("control-plane-lost", "The control plane with the leading scheduler loses power, and boots again.")
{
    private static readonly Limit Replaced = NewLeader.AtMost(8);

    internal override IReadOnlyList<Limit> Limits =>
        [
            Replaced,
            OnlyWritesInFlightFail,
            Measure.ApiStall.AtMost(8),
            Measure.WatchGap.AtMost(8),
            Measure.SchedulerStall.AtMost(10),
            Measure.ControllerStall.AtMost(12),
            ApplicationUnharmed,
            Measure.Recovery.AtMost(45),
        ];

    internal override async Task PlayAsync(Stage stage)
    {
        stage.RequireQuorum();
        await stage.PowerOffAsync(stage.LeaderOf(Target.Scheduler));
        await stage.ExpectNewLeaderAsync(Replaced, Target.Scheduler);
        await stage.HoldAsync();
    }
}
