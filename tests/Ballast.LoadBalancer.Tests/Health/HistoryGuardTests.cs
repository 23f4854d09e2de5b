using Ballast.ComponentBase.Health;
using Ballast.LoadBalancer.Backends;
using Ballast.LoadBalancer.Balancing;
using Ballast.LoadBalancer.Health;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.LoadBalancer.Tests.Health;

public sealed class HistoryGuardTests
{
    /// <summary>
    /// Each answer is <c>SERVER:REVISION</c>, ten seconds after the last. <c>+</c> is at once, and <c>*</c> is another cluster.
    /// </summary>
    [Theory]
    [InlineData("abc", "b:900 a:100", "bc")]
    [InlineData("abc", "b:900 +a:890", "abc")]
    [InlineData("abc", "b:900 a:100 b:lost a:950", "bc")]
    [InlineData("abc", "b:900 a:100 b:940 a:950", "abc")]
    [InlineData("abc", "b:900 a:100 b:100", "abc")]
    [InlineData("abc", "b:900 b:lost *a:100", "abc")]
    [InlineData("a", "a:900 a:100", "a")]
    public void Only_a_minority_that_has_gone_back_gets_no_clients(string servers, string answers, string expected)
    {
        var time = new FakeTimeProvider();
        var pool = new BackendPool(time);
        pool.Start([.. servers.Select(name => new BackendAddress($"{name}", 6443))], []);
        var guard = new HistoryGuard(pool, time);

        foreach (var answer in answers.Split(' ').Select(answer => answer.Split(':')))
        {
            time.Advance(TimeSpan.FromSeconds(answer[0][0] == '+' ? 0 : 10));
            var server = pool.Backends.Single(backend => backend.Address.Host == answer[0][^1..]);
            StoreRevision? store = long.TryParse(answer[1], out var revision) ? new(answer[0][0] == '*' ? 2u : 1, revision) : null;
            var isReady = guard.Admits(server.Address, store, store is not null, time.GetTimestamp()) && store is not null;
            server.Become(isReady ? BackendState.Ready : BackendState.NotReady);
        }

        HashSet<Backend> tried = [];
        while (new BackendSelector(pool, new LeastConnectionsPolicy()).Next(tried) is { } next)
            tried.Add(next);
        Assert.Equal(expected, string.Concat(tried.Select(backend => backend.Address.Host).Order(StringComparer.Ordinal)));
    }
}
