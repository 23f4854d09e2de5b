using Ballast.Admin.Hosts;
using Ballast.Drills.Checks;
using Ballast.Drills.Recordings;
using Ballast.Drills.Stages;
using k8s.Models;

namespace Ballast.Drills.Scenarios;

internal sealed class ClockJump()
    : Scenario(
        "clock-jump",
        "The clock of the host with the leading controller manager jumps 10 minutes ahead, and back. No lease or node expires."
    )
{
    private static readonly TimeSpan Jump = TimeSpan.FromMinutes(10);
    private static readonly Measure NodesGivenUp = new("nodes given up", "", "How often a node stopped being Ready.", seen =>
        Reading.Count(seen.States.Where(s => s is { Group: StateChange.Nodes, Tone: Tone.Bad } && s.At > seen.FaultAt))
    );

    internal override IReadOnlyList<Limit> Limits =>
        [
            NothingFails,
            Measure.ApiStall.AtMost(3),
            Measure.ControllerStall.AtMost(3),
            LeadersStay,
            NodesGivenUp.AtMost(0),
            ApplicationUnharmed,
        ];

    internal override async Task PlayAsync(Stage stage)
    {
        stage.RequireQuorum();
        var host = stage.FilesOf(stage.AnyControlPlane());
        var clock = new FakeClock(stage, [host]);
        await clock.PrepareAsync();
        stage.Print($"restart {host.Name} with a clock of its own");
        await clock.BootAsync();
        await stage.SettleAsync();
        await HandOverAsync(stage, host);

        stage.Fault($"set the clock of {host.Name} ahead by {Jump.TotalMinutes} minutes");
        stage.Repairs.Add("set the clock back", () => clock.Set(TimeSpan.Zero));
        clock.Set(Jump);
        await stage.UntilAsync("its lease is renewed in the future", async cancel =>
            (await stage.Target.Api.Resources<V1Lease>().GetAsync("kube-system", Target.ControllerManager, cancel)).Spec.RenewTime
            > (stage.Target.Time.GetUtcNow() + Jump / 2).UtcDateTime
        );
        await stage.HoldAsync(seconds: 8);
        await stage.RepairAsync();
        await stage.PauseAsync(8);
    }

    /// <summary>Stops the other controller managers. The host's takes the lease before they are back.</summary>
    private static async Task HandOverAsync(Stage stage, Host host)
    {
        await stage.UntilAsync($"the controller manager of {host.Name} leads", async _ =>
        {
            foreach (var other in stage.Up.Hosts.Where(h => h.IsControlPlane && h.Host.Name != host.Name))
                new HostProcesses(other.Host.Paths).Signal(Target.ControllerManager, ComponentSignal.Stop);
            await stage.PauseAsync(1);
            await stage.SettleAsync();
            return stage.LeaderOf(Target.ControllerManager) == host.Name;
        });
        await stage.ServedAsync(stage.Seen.Now);
    }
}
