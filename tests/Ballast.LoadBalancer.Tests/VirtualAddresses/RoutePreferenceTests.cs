using Ballast.LoadBalancer.Backends;
using Ballast.LoadBalancer.VirtualAddresses;

namespace Ballast.LoadBalancer.Tests.VirtualAddresses;

public sealed class RoutePreferenceTests
{
    private readonly Backend[] _servers = [.. "abc".Select(host => new Backend(new($"{host}", 6443), seed: false, TimeProvider.System))];

    [Theory]
    [InlineData("", true)]
    [InlineData("c", true)]
    [InlineData("bc", false)]
    public void Without_a_ready_server_a_balancer_gives_way_only_if_it_is_cut_off(string unreachable, bool stays)
    {
        var route = new RoutePreference(_servers, (server, _) => Task.FromResult<bool?>(!unreachable.Contains(server.Host)));
        _servers[0].Become(BackendState.Down, "refused");
        Assert.Null(route.IsPreferred());
        _servers[0].Become(BackendState.NotReady, "it is starting");
        Assert.False(route.IsPreferred());
        _servers[0].Become(BackendState.Ready);
        Assert.True(route.IsPreferred());

        Array.ForEach(_servers, server => server.Become(BackendState.Down, "no answer"));
        Assert.Equal((true, stays, stays), (route.IsPreferred(), route.IsPreferred(), route.IsPreferred()));

        _servers[0].Become(BackendState.Ready);
        Assert.True(route.IsPreferred());
    }
}
