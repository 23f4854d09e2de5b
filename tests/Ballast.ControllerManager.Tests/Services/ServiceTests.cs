using Ballast.ControllerManager.Endpoints;
using Ballast.ControllerManager.EndpointSlices;
using Ballast.ControllerManager.ReplicaSets;
using Ballast.Testing;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.Services;

public sealed class ServiceTests : IAsyncDisposable
{
    private readonly Cluster _cluster = new();

    [Fact]
    public async Task Ready_pods_stand_behind_the_service_and_leave_it()
    {
        await StartAsync(3);
        await _cluster.UntilAsync(
            async () => await AddressesAsync() == 3 && await SliceEndpointsAsync(ready: true) == 3,
            "three addresses"
        );
        var slice = Assert.Single(await _cluster.ListAsync<V1EndpointSlice>());
        Assert.Equal("web", slice.Metadata.Labels["kubernetes.io/service-name"]);
        Assert.Equal("endpointslice-controller.k8s.io", slice.Metadata.Labels["endpointslice.kubernetes.io/managed-by"]);
        Assert.Equal("IPv4", slice.AddressType);
        Assert.True(slice.Ports is [{ Name: "http", Port: 8080, Protocol: "TCP" }]);
        Assert.Equal("Service", slice.Metadata.OwnerReferences.Single().Kind);
        Assert.True((await _cluster.GetAsync<V1Endpoints>("web")).Subsets is [{ Ports: [{ Name: "http", Port: 8080 }] }]);
        await _cluster
            .Client.Resources<V1ReplicaSet>()
            .MergePatchAsync("default", "web", new { spec = new { replicas = 1 } }, Cluster.Cancel);
        await _cluster.UntilAsync(async () => await AddressesAsync() == 1 && await SliceEndpointsAsync(ready: true) == 1, "one address");
    }

    [Fact]
    public async Task Pods_that_are_not_ready_are_there_but_get_no_traffic()
    {
        _cluster.BecomesReady = _ => false;
        await StartAsync(1);
        var pod = (await _cluster.ListAsync<V1Pod>()).Single();
        await _cluster
            .Client.Resources<V1Pod>()
            .MergePatchAsync("default", pod.Metadata.Name, new { status = new { podIP = "10.0.0.9" } }, Cluster.Cancel, "status");
        await _cluster.UntilAsync(async () => await SliceEndpointsAsync(ready: false) == 1, "an endpoint that is not ready");
        await _cluster.UntilAsync(
            async () =>
                await _cluster.ListAsync<V1Endpoints>() is [{ Subsets: [{ Addresses: null, NotReadyAddresses: [{ Ip: "10.0.0.9" }] }] }],
            "the same in Endpoints"
        );
    }

    [Fact]
    public async Task A_slice_holds_a_hundred_endpoints_at_most()
    {
        await StartAsync(250);
        await _cluster.UntilAsync(async () => await SliceEndpointsAsync(ready: true) == 250, "250 endpoints");
        var slices = await _cluster.ListAsync<V1EndpointSlice>();
        Assert.All(slices, s => Assert.InRange(s.Endpoints.Count, 1, 100));
        Assert.Equal(250, slices.SelectMany(s => s.Endpoints).Select(e => e.TargetRef.Uid).Distinct().Count());
    }

    [Fact]
    public async Task Endpoints_say_when_the_change_happened_that_they_were_written_for()
    {
        const string Trigger = "endpoints.kubernetes.io/last-change-trigger-time",
            Then = "2099-01-01T00:00:00Z";
        _cluster.BecomesReady = _ => false;
        await StartAsync(1);
        await BothSayAsync(time => time is not null);
        // A later binding would be a change without a time.
        await _cluster.UntilAsync(async () => await _cluster.ListAsync<V1Pod>() is [{ Spec.NodeName.Length: > 0 }], "the binding");
        var (pods, name) = (_cluster.Client.Resources<V1Pod>(), (await _cluster.ListAsync<V1Pod>()).Single().Name());
        const string Ready =
            $$"""{"status": {"podIP": "10.0.0.9", "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": "{{Then}}"}]} }""";
        await pods.MergePatchAsync("default", name, Ready, Cluster.Cancel, "status");
        await BothSayAsync(time => time == Then);
        await pods.DeleteAsync("default", name, new() { GracePeriodSeconds = 0 }, Cluster.Cancel);
        await BothSayAsync(time => time is null);

        Task BothSayAsync(Func<string?, bool> expected) =>
            _cluster.UntilAsync(
                async () =>
                    await _cluster.ListAsync<V1Endpoints>() is [var endpoints]
                    && expected(endpoints.GetAnnotation(Trigger))
                    && await _cluster.ListAsync<V1EndpointSlice>() is [var slice]
                    && expected(slice.GetAnnotation(Trigger)),
                "the trigger time"
            );
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private async Task StartAsync(int pods)
    {
        await _cluster.Client.Resources<V1Node>().CreateAsync(Make.Node("node-1"), Cluster.Cancel);
        await _cluster.RunPodsAsync();
        await _cluster.RunAsync(c => new ReplicaSetController(c), c => new EndpointsController(c), c => new EndpointSliceController(c));
        await _cluster
            .Client.Resources<V1Service>()
            .CreateAsync(
                new()
                {
                    Metadata = new() { Name = "web", NamespaceProperty = "default" },
                    Spec = new()
                    {
                        Selector = Make.Labels("web"),
                        ClusterIP = "10.96.0.10",
                        Ports =
                        [
                            new()
                            {
                                Name = "http",
                                Port = 80,
                                TargetPort = 8080,
                                Protocol = "TCP",
                            },
                        ],
                    },
                },
                Cluster.Cancel
            );
        await _cluster.Client.Resources<V1ReplicaSet>().CreateAsync(Make.ReplicaSet("web", pods), Cluster.Cancel);
        await _cluster.UntilAsync(async () => (await _cluster.ListAsync<V1Pod>()).Count == pods, "the pods");
    }

    private async Task<int> AddressesAsync() =>
        (await _cluster.ListAsync<V1Endpoints>()).SelectMany(e => e.Subsets ?? []).Sum(s => s.Addresses?.Count ?? 0);

    private async Task<int> SliceEndpointsAsync(bool ready) =>
        (await _cluster.ListAsync<V1EndpointSlice>()).SelectMany(s => s.Endpoints ?? []).Count(e => e.Conditions.Ready == ready);
}
