using Ballast.Admin.Status;
using Ballast.Drills.Checks;
using Ballast.Drills.Stages;

namespace Ballast.Drills.Scenarios;

internal sealed class ControlPlaneLost()
    : Scenario("control-plane-lost", "The control plane with the leading scheduler loses power, and boots again.")
{
    private static readonly Limit Replaced = NewLeader.AtMost(FailureBudget.FailoverSeconds);

    internal override IReadOnlyList<Limit> Limits =>
        [
            Replaced,
            OnlyWritesInFlightFail,
            .. ClientsWait(seconds: 3),
            .. CanariesWait(seconds: 8),
            ApplicationUnharmed,
            Measure.Recovery.AtMost(45),
        ];

    /// <summary>The drill sees the new leader through that balancer too.</summary>
    private protected override IReadOnlyList<Limit> BehindAnotherBalancer =>
        [NewLeader.AtMost(8), .. ClientsWait(seconds: 8), .. CanariesWait(seconds: 12)];

    internal override async Task PlayAsync(Stage stage)
    {
        stage.RequireQuorum();
        await stage.PowerOffAsync(stage.LeaderOf(Target.Scheduler));
        await stage.ExpectNewLeaderAsync(LimitOn(stage.Target, Replaced), Target.Scheduler);
        await stage.HoldAsync();
    }
}
