using Ballast.Drills.Checks;
using Ballast.Drills.Stages;

namespace Ballast.Drills.Scenarios;

internal sealed class EtcdLeaderPartitioned()
    : Scenario(
        "etcd-leader-partitioned",
        "The host of etcd's leader is cut off from the other members and control planes. Its clients have to move to the majority."
    )
{
    private static readonly Limit Noticed = TakenOut.AtMost(8);

    /// <summary>The load balancer lets the connections to a server that is not ready drain for 15 s.</summary>
    internal override IReadOnlyList<Limit> Limits =>
        [
            Noticed,
            Measure.FirstSuccess.AtMost(8),
            Measure.ApiStall.AtMost(22),
            Measure.WatchGap.AtMost(22),
            ApplicationUnharmed,
            Measure.Recovery.AtMost(45),
        ];

    internal override async Task PlayAsync(Stage stage)
    {
        var host = stage.EtcdLeader();
        string[] others = [.. stage.Target.ControlPlanes.Union(stage.Target.Members).Except([host])];
        await stage.ImpairAsync(host, $"is cut off from {string.Join(", ", others)}", new() { CutOffFrom = others });
        await stage.ExpectTakenOutAsync(Noticed, host);

        // The partition stays until everyone has found the majority's side, so that healing it cannot be what saves them.
        await stage.ServedAsync(stage.Seen.Now);
        await stage.HoldAsync();
    }
}
