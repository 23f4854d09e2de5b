using Ballast.Admin.Status;
using Ballast.Drills.Checks;
using Ballast.Drills.Stages;

namespace Ballast.Drills.Scenarios;

internal sealed class ControlPlaneFrozen()
    : Scenario(
        "control-plane-frozen",
        "Every process of the control plane with the leading scheduler hangs, as when its machine is paused, and wakes up again."
    )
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
