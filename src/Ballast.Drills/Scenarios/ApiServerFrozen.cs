using Ballast.Drills.Checks;
using Ballast.Drills.Stages;

namespace Ballast.Drills.Scenarios;

internal sealed class ApiServerFrozen()
    : Scenario("apiserver-frozen", "An API server hangs with its port open. The load balancer stops using it, and its clients move.")
{
    private static readonly Limit Noticed = TakenOut.AtMost(3);

    internal override IReadOnlyList<Limit> Limits => [Noticed, OnlyWritesInFlightFail, .. OnlyAPause(seconds: 3)];

    private protected override IReadOnlyList<Limit> BehindAnotherBalancer => [TakenOut.AtMost(6), .. ClientsWait(seconds: 8)];

    internal override async Task PlayAsync(Stage stage)
    {
        var host = stage.AnyControlPlane();
        await stage.FreezeAsync(Target.ApiServer, host);
        await stage.ExpectTakenOutAsync(LimitOn(stage.Target, Noticed), host);
        await stage.HoldAsync();
    }
}
