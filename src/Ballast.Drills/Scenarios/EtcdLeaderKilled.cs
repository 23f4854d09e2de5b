using Ballast.Admin.Hosts;
using Ballast.Drills.Checks;
using Ballast.Drills.Stages;

namespace Ballast.Drills.Scenarios;

internal sealed class EtcdLeaderKilled() : Scenario("etcd-leader-killed", "etcd's leader gets SIGKILL. Requests wait for the election.")
{
    internal override IReadOnlyList<Limit> Limits => [OnlyWritesInFlightFail, .. OnlyAPause(seconds: 3)];

    internal override async Task PlayAsync(Stage stage)
    {
        await stage.EndAsync("etcd", stage.EtcdLeader(), ComponentSignal.Kill);
        await stage.HoldAsync(seconds: 3);
    }
}
