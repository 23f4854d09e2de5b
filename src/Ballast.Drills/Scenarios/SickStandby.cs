using Ballast.Drills.Checks;
using Ballast.Drills.Recordings;
using Ballast.Drills.Stages;
using Ballast.Drills.Targets;

namespace Ballast.Drills.Scenarios;

/// <summary>Hosts that could take the endpoint's virtual address stop hearing its holder, which is well. The address must stay.</summary>
internal sealed class SickStandby(string name, string description, Func<Stage, string, string, Task> inject) : Scenario(name, description)
{
    public static IEnumerable<SickStandby> Each =>
        [
            new("standby-deaf", "A standby for the virtual address still sends, but receives nothing. The address stays.", DeafenAsync),
            new("standby-link-cut", "The link between the virtual address's holder and a standby is cut. The address stays.", CutAsync),
            new("standby-unplugged", "The cable of a standby for the virtual address is out for 2 s. It takes nothing back.", UnplugAsync),
        ];

    /// <summary>A standby that is a control plane takes an API server and an etcd member with it, and perhaps etcd's leader.</summary>
    internal override IReadOnlyList<Limit> Limits =>
        [Moves.AtMost(0), OnlyWritesInFlightFail, .. ClientsWait(seconds: 5), ApplicationUnharmed, Measure.Recovery.AtMost(45)];

    private static Measure Moves =>
        new("endpoint moves", "", "How often clients were led to another holder of the virtual address.", seen =>
            Reading.Count(seen.States.Where(s => s.Group == StateChange.Endpoint && s.At > seen.FaultAt))
        );

    internal override async Task PlayAsync(Stage stage)
    {
        _ = stage.Up; // Faults over SSH drop only IP packets, which heartbeats are not.
        var candidates = stage.Target.Cluster.AddressCandidates;
        Stage.Require(candidates.Count > 1, "it needs a virtual address that two hosts on one link can hold");
        var holder = "";
        await stage.UntilAsync("the address has a holder", () =>
            candidates.Contains(holder = stage.Seen.StateOf(StateChange.Endpoint, "holder"))
        );
        // etcd's leader is spared where there is a choice: its partition is another scenario.
        var standbys = candidates.Except([holder]).ToList();
        await inject(
            stage,
            stage.Pick(standbys.Except(stage.Parts(StateChange.Members, Tone.Leading)).DefaultIfEmpty(standbys[0])),
            holder
        );
        await stage.HoldAsync();
    }

    private static Task DeafenAsync(Stage stage, string standby, string holder) =>
        stage.ImpairAsync(standby, "receives nothing", new() { IsDeaf = true });

    private static Task CutAsync(Stage stage, string standby, string holder) =>
        stage.ImpairAsync(standby, $"is cut off from {holder}", new() { CutOffFrom = [holder] });

    private static async Task UnplugAsync(Stage stage, string standby, string holder)
    {
        await stage.ImpairAsync(standby, "is unplugged for 2 s", new Impairment { IsDeaf = true, IsMute = true });
        await stage.PauseAsync(2);
        await stage.Hosts.HealAsync(standby);
    }
}
