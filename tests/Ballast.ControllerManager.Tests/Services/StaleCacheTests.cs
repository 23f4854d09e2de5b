using Ballast.ApiMachinery.Objects;
using Ballast.ControllerManager.Endpoints;
using Ballast.ControllerManager.EndpointSlices;
using Ballast.Testing;
using k8s;
using k8s.Models;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ControllerManager.Tests.Services;

/// <summary>A pod is unready for a moment while a watch stalls, so the cache shows just what the controller wants in the end.</summary>
[Collection(nameof(Idle))]
public sealed class StaleCacheTests : IAsyncDisposable
{
    private const string Service =
        "{metadata: {name: web, namespace: default}, spec: {selector: {app: web}, ports: [{port: 80, protocol: TCP}]}}";
    private const string Pod = "{metadata: {name: web, namespace: default, labels: {app: web}}, spec: {containers: [{name: app}]}}";

    private readonly FakeTimeProvider _time = new();
    private readonly Cluster _cluster;

    public StaleCacheTests() => _cluster = new(_time);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData(1, false)]
    [InlineData(10, false)]
    [InlineData(1, true)]
    public async Task The_pod_gets_traffic_again_when_the_watch_catches_up(int seconds, bool losesAnswers)
    {
        await StartAsync();
        var release = _cluster.Server.HoldWatches("endpoints", "endpointslices");
        _cluster.Server.AfterRequest = request =>
        {
            if (losesAnswers && request.Method == HttpMethod.Put)
                throw new HttpRequestException("the connection was reset");
        };
        await ReportAsync(isReady: false);
        Assert.Equal((false, false), await ReadinessAsync());
        _cluster.Server.AfterRequest = null;

        await ReportAsync(isReady: true);
        await PassAsync(seconds);
        release();
        await PassAsync(30);

        Assert.Equal((true, true), await ReadinessAsync());
    }

    [Fact]
    public async Task A_write_that_is_retried_keeps_its_trigger_time()
    {
        const string Trigger = "endpoints.kubernetes.io/last-change-trigger-time";
        await StartAsync();
        _cluster.Server.Intercept = (request, _) =>
            request.Method == HttpMethod.Put
                ? throw new HttpRequestException("connection refused")
                : Task.FromResult<HttpResponseMessage?>(null);

        var then = KubernetesTime.Format(_time.GetUtcNow().UtcDateTime);
        await ReportAsync(isReady: false);
        _cluster.Server.Intercept = null;
        await PassAsync(30);

        Assert.Equal(then, (await _cluster.GetAsync<V1Endpoints>("web")).GetAnnotation(Trigger));
        Assert.Equal(then, Assert.Single(await _cluster.ListAsync<V1EndpointSlice>()).GetAnnotation(Trigger));
    }

    private async Task StartAsync()
    {
        await _cluster.Client.Resources<V1Service>().CreateAsync(KubernetesYaml.Deserialize<V1Service>(Service), Cluster.Cancel);
        await _cluster.Client.Resources<V1Pod>().CreateAsync(KubernetesYaml.Deserialize<V1Pod>(Pod), Cluster.Cancel);
        await _cluster.RunAsync(c => new EndpointsController(c), c => new EndpointSliceController(c));
        await ReportAsync(isReady: true);
    }

    private async Task ReportAsync(bool isReady)
    {
        var ready = new
        {
            type = "Ready",
            status = $"{isReady}",
            lastTransitionTime = _time.GetUtcNow().UtcDateTime,
        };
        var status = new { podIP = "10.0.0.9", conditions = new[] { ready } };
        await _cluster.Client.Resources<V1Pod>().MergePatchAsync("default", "web", new { status }, Cluster.Cancel, "status");
        await PassAsync(1);
    }

    private async Task PassAsync(int seconds)
    {
        await Idle.WaitAsync();
        for (var i = 0; i < seconds; i++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await Idle.WaitAsync();
        }
    }

    private async Task<(bool InEndpoints, bool InSlice)> ReadinessAsync() =>
        (
            await _cluster.GetAsync<V1Endpoints>("web") is { Subsets: [{ Addresses: [_] }] },
            await _cluster.ListAsync<V1EndpointSlice>() is [{ Endpoints: [{ Conditions.Ready: true }] }]
        );
}
