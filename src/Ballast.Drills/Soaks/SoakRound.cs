using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Drills.Checks;
using Ballast.Drills.Scenarios;
using Ballast.Drills.Stages;

namespace Ballast.Drills.Soaks;

/// <summary>A minute of a soak. Each has a recording of its own, which keeps memory and the time of the checks bounded.</summary>
internal sealed class SoakRound() : Scenario("soak", "Random faults overlap, within the failure budget. Then all are repaired.")
{
    /// <summary>Several faults can strike one client in a row, and a kubelet waits up to a minute to restart what often dies.</summary>
    internal override IReadOnlyList<Limit> Limits =>
        [
            Measure.ApiStall.AtMost(25),
            Measure.WatchGap.AtMost(25),
            Measure.SchedulerStall.AtMost(40),
            Measure.ControllerStall.AtMost(40),
            Measure.Recovery.AtMost(90),
        ];

    internal override async Task PlayAsync(Stage stage)
    {
        var planner = FaultPlanner.Of(stage.Target);
        var faults = planner.Draw(stage.Random);
        Stage.Require(faults.Count > 0, "it needs a cluster that has a spare of something");

        var began = stage.Seen.Now;
        Dictionary<PlannedFault, IReadOnlyList<Repair>> active = [];
        foreach (var (at, fault) in faults.SelectMany(f => new[] { (At: f.From, f), (At: f.Until, f) }).OrderBy(step => step.At))
        {
            await stage.PauseAsync(began + at - stage.Seen.Now);
            if (active.Remove(fault, out var repairs))
                await RepairAsync(fault, repairs);
            else
                active[fault] = await TryInjectAsync(stage, planner, fault);
            stage.Target.Application?.Avoid(faults.Select(f => f.Host));
        }

        async Task RepairAsync(PlannedFault fault, IReadOnlyList<Repair> repairs)
        {
            await stage.Repairs.RunAsync(repairs);
            // Healing a host also ends the partitions between it and others.
            foreach (var (cut, _) in active.Where(a => fault.Component is null && a is { Key.Kind: FaultKind.CutOff, Value.Count: > 0 }))
                await stage.Hosts.ImpairAsync(cut.Host, new() { CutOffFrom = planner.PeersOf(cut.Host) });
        }
    }

    /// <summary>The victim may still be down from an earlier fault, or this machine may not be able to do it.</summary>
    /// <returns>What undoes it.</returns>
    private static async Task<IReadOnlyList<Repair>> TryInjectAsync(Stage stage, FaultPlanner planner, PlannedFault fault)
    {
        var before = stage.Repairs.Pending;
        var injected = stage.Seen.Faults;
        try
        {
            await InjectAsync(stage, planner, fault);
        }
        catch (Exception refused) when (refused is UnplayableException or ClusterException)
        {
            stage.Seen.Faults = injected;
            stage.Print($"not injected: {refused.Message}");
            await stage.Repairs.RunAsync([.. stage.Repairs.Pending.Except(before)]);
        }

        return [.. stage.Repairs.Pending.Except(before)];
    }

    private static Task InjectAsync(Stage stage, FaultPlanner planner, PlannedFault fault)
    {
        var host = fault.Host;
        // A watcher that another fault has held up may come to this server when its cache is new.
        if (fault.EndsProcesses && planner.ControlPlanes.Contains(host) && fault.Component is null or Target.ApiServer)
            stage.Seen.ExcuseRelists();
        return (fault.Kind, fault.Component) switch
        {
            (FaultKind.Kill, { } component) => stage.SignalAsync(component, host, ComponentSignal.Kill),
            (FaultKind.Stop, { } component) => stage.SignalAsync(component, host, ComponentSignal.Stop),
            (FaultKind.Freeze, { } component) => stage.FreezeAsync(component, host),
            (FaultKind.Freeze, _) => stage.FreezeHostAsync(host),
            (FaultKind.PowerOff, _) => stage.PowerOffAsync(host),
            (FaultKind.CutOff, _) => stage.ImpairAsync(host, "is cut off from all nodes", new() { CutOffFrom = planner.PeersOf(host) }),
            (FaultKind.SlowNetwork, _) => stage.SlowNetworkAsync(host),
            _ => stage.SlowDiskAsync(host),
        };
    }
}
