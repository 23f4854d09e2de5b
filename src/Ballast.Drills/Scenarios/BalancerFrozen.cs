using Ballast.Admin.LoadBalancers;
using Ballast.Drills.Checks;
using Ballast.Drills.Stages;

namespace Ballast.Drills.Scenarios;

internal sealed class BalancerFrozen()
    : Scenario("balancer-frozen", "The load balancer that holds the endpoint hangs, while its host lives. The host gives the address up.")
{
    private static readonly Limit Moved = EndpointMoved.AtMost(2);

    internal override IReadOnlyList<Limit> Limits => [Moved, OnlyWritesInFlightFail, .. OnlyAPause(seconds: 2)];

    internal override async Task PlayAsync(Stage stage)
    {
        var host = stage.ActiveBalancer();
        await stage.FreezeAsync(HostBalancer.Component, host);
        await stage.ExpectEndpointMovedAsync(Moved, host);
        await stage.HoldAsync();
    }
}
