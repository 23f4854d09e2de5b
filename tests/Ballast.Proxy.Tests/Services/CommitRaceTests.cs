using Ballast.Proxy.Tests.Fixtures;
using Ballast.Testing;

namespace Ballast.Proxy.Tests.Services;

/// <summary>
/// A packet can miss the map of Services at the instant of a commit, which is too rare to wait for. So these take its element away.
/// </summary>
public sealed class CommitRaceTests(Lab lab) : LabTest(lab)
{
    [Theory]
    [InlineData("a", 7)]
    [InlineData("node-1", 8)]
    public async Task A_connection_whose_first_packet_misses_the_map_is_not_refused(string client, int number)
    {
        var (target, key) = ($"10.96.0.{number}:80", $"10.96.0.{number} . tcp . 80");
        await Api.ServeAsync($"web-{number}", $"10.96.0.{number}", B);
        await Lab[client].GetsAsync(target, "b");
        await Lab["node-1"].RunAsync("nft", $"delete element ip kube-proxy services {{ {key} }}");

        var answer = Lab[client].AskAsync(target, Patience.Seconds(10).TotalSeconds);
        Assert.Equal(Refused, await Lab[client].AskAsync($"10.96.0.{number}:81"));
        await Lab["node-1"].RunAsync("nft", $"add element ip kube-proxy services {{ {key} : goto services-pick-1 }}");

        Assert.StartsWith("b sees", await answer, StringComparison.Ordinal);
    }
}
