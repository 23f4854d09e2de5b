using Ballast.Drills.Checks;
using Ballast.Drills.Stages;

namespace Ballast.Drills.Scenarios;

internal sealed class BalancerKilled()
    : Scenario("balancer-killed", "The load balancer that holds the endpoint loses power. The other one takes the address.")
{
    private static readonly Limit Moved = EndpointMoved.AtMost(2);

    internal override IReadOnlyList<Limit> Limits => [Moved, OnlyWritesInFlightFail, .. OnlyAPause(seconds: 2)];

    internal override async Task PlayAsync(Stage stage)
    {
        var host = stage.ActiveBalancer();
        await stage.PowerOffAsync(host);
        await stage.ExpectEndpointMovedAsync(Moved, host);
        await stage.HoldAsync();
    }
}
