using Ballast.ControllerManager.Tests.Scenarios;
using k8s.Models;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ControllerManager.Tests.Nodes;

[Collection(nameof(Idle))]
public sealed class EvictionMetricTests
{
    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public async Task Only_a_taint_that_was_written_counts_while_the_watch_lags(bool writesFail, int expected)
    {
        var time = new FakeTimeProvider();
        await using var cluster = new Cluster(time, new() { NodeMonitorGracePeriod = TimeSpan.FromMinutes(10) });
        await cluster.Client.Resources<V1Node>().CreateAsync(Node("well", isReady: true), Cluster.Cancel);
        await cluster.Client.Resources<V1Node>().CreateAsync(Node("ill", isReady: false), Cluster.Cancel);
        var release = new Lazy<Action>(() => cluster.Server.HoldWatches("nodes"));
        cluster.Server.Intercept = (request, cancel) =>
        {
            if (request.Method == HttpMethod.Patch)
                _ = release.Value;
            return writesFail && request.Method == HttpMethod.Patch
                ? throw new HttpRequestException("connection refused")
                : Task.FromResult<HttpResponseMessage?>(null);
        };
        await using var leader = new Leader(cluster, ["nodelifecycle"]);
        await leader.Synced;

        // A new leader evicts nothing for a quarter of the grace period.
        for (var second = 0; second < 200; second += 5)
        {
            time.Advance(TimeSpan.FromSeconds(5));
            await Idle.WaitAsync();
        }
        release.Value();

        const string Series = "node_collector_evictions_total{zone=\"\"}";
        var lines = (await leader.ScrapeAsync()).Split('\n');
        Assert.Equal($"{Series} {expected}", lines.SingleOrDefault(l => l.StartsWith(Series, StringComparison.Ordinal), $"{Series} 0"));
    }

    private static V1Node Node(string name, bool isReady) =>
        new()
        {
            Metadata = new() { Name = name },
            Spec = new(),
            Status = new() { Conditions = [new() { Type = "Ready", Status = $"{isReady}" }] },
        };
}
