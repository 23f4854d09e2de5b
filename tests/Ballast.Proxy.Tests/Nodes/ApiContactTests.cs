using System.Net;
using Ballast.Proxy.Nodes;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.Proxy.Tests.Nodes;

/// <summary>Three nodes, each of which asks the other two.</summary>
public sealed class ApiContactTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly ApiContact[] _nodes;
    private int[] _interrupted = [];
    private bool _isApiDown;
    private int _reads;

    public ApiContactTests() => _nodes = [.. Enumerable.Range(0, 3).Select(Node)];

    private IEnumerable<int> Stale => Enumerable.Range(0, 3).Where(node => _nodes[node].Failure is not null);

    [Theory]
    [InlineData(0)]
    [InlineData(0, 1)]
    public async Task Nodes_are_stale_while_another_has_the_API_and_until_they_are_back(params int[] lost)
    {
        await PassAsync(5, lost);
        Assert.Empty(Stale);
        await PassAsync(3, lost);
        Assert.Equal(lost, Stale);

        _isApiDown = true;
        await PassAsync(20, 0, 1, 2);
        Assert.Equal(lost, Stale);
        await PassAsync(1);
        Assert.Empty(Stale);
    }

    [Fact]
    public async Task An_outage_for_all_makes_none_stale_whoever_notices_first_and_returns_last()
    {
        _isApiDown = true;
        await PassAsync(40, 0);
        await PassAsync(40, 0, 1, 2);
        _isApiDown = false;
        await PassAsync(50, 0);
        Assert.Empty(Stale);

        await PassAsync(20, 0);
        Assert.Equal([0], Stale);
    }

    [Fact]
    public async Task Many_questions_cost_the_API_one_read()
    {
        Assert.All(await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => _nodes[0].IsSteadyAsync())), Assert.True);
        Assert.Equal(1, _reads);
    }

    private async Task PassAsync(int seconds, params int[] interrupted)
    {
        _interrupted = interrupted;
        for (var second = 0; second < seconds; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            foreach (var node in _nodes)
                await node.LookAsync(TestContext.Current.CancellationToken);
        }
    }

    private ApiContact Node(int own) =>
        new(
            () => _interrupted.Contains(own),
            _ => _isApiDown ? throw new HttpRequestException("refused") : Task.FromResult(++_reads),
            () => [.. Enumerable.Range(0, 3).Except([own]).Select(other => new IPAddress([192, 0, 2, (byte)other]))],
            new(null!, null!, null!) { HasApi = (peer, _) => _nodes[peer.Address.GetAddressBytes()[3]].IsSteadyAsync() },
            new(NullLoggerFactory.Instance, _time)
        );
}
