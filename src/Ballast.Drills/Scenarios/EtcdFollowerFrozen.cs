using Ballast.Drills.Checks;
using Ballast.Drills.Stages;

namespace Ballast.Drills.Scenarios;

internal sealed class EtcdFollowerFrozen()
    : Scenario("etcd-follower-frozen", "An etcd follower hangs with its connections open. The API servers turn to the other members.")
{
    internal override IReadOnlyList<Limit> Limits => [OnlyWritesInFlightFail, .. OnlyAPause(seconds: 3)];

    internal override async Task PlayAsync(Stage stage)
    {
        await stage.FreezeAsync("etcd", stage.EtcdFollower());
        await stage.HoldAsync();
    }
}
