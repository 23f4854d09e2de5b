using Ballast.Drills.Checks;
using Ballast.Drills.Stages;

namespace Ballast.Drills.Scenarios;

internal sealed class ControlPlaneFrozen()
    : Scenario("control-plane-frozen", "Every process of a control plane hangs, as when its machine is paused, and wakes up again.")
{
    /// <summary>Its ports stay open, so a leader there is replaced only when its lease has expired.</summary>
    internal override IReadOnlyList<Limit> Limits =>
        [
            OnlyWritesInFlightFail,
            Measure.ApiStall.AtMost(8),
            Measure.WatchGap.AtMost(8),
            Measure.SchedulerStall.AtMost(22),
            Measure.ControllerStall.AtMost(22),
            ApplicationUnharmed,
            Measure.Recovery.AtMost(45),
        ];

    internal override async Task PlayAsync(Stage stage)
    {
        stage.RequireQuorum();
        var (hosts, host) = (stage.Hosts, stage.AnyControlPlane());
        stage.Fault($"freeze {host}");
        stage.Repairs.Add($"resume {host}", () => hosts.HealAsync(host));
        await hosts.FreezeAsync(host);
        stage.Struck();
        await stage.HoldAsync(seconds: 20);
    }
}
