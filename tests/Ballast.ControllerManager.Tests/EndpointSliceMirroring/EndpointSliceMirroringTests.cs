using Ballast.ControllerManager.EndpointSliceMirroring;
using Ballast.Testing;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.EndpointSliceMirroring;

public sealed class EndpointSliceMirroringTests : IAsyncDisposable
{
    private readonly Cluster _cluster = new();

    [Fact]
    public async Task Endpoints_of_a_service_without_selector_are_shown_in_slices_a_family_each()
    {
        await CreateAsync(Service("db", selector: null));
        await CreateAsync(Endpoints("db", "10.0.0.1", "fd00::1", "nonsense"));
        await _cluster.RunAsync(c => new EndpointSliceMirroringController(c));
        await _cluster.UntilAsync(async () => (await SlicesAsync()).Count == 2, "two slices");
        var slice = (await SlicesAsync()).Single(s => s.AddressType == "IPv4");
        Assert.Equal(["10.0.0.1"], slice.Endpoints.Single().Addresses);
        Assert.Equal("db", slice.Metadata.Labels["kubernetes.io/service-name"]);
        await _cluster.Events.UntilAsync("Warning InvalidIPAddress Skipped 1 invalid IP addresses when mirroring to EndpointSlices");

        var changed = await _cluster.GetAsync<V1Endpoints>("db");
        changed.Subsets = Endpoints("db", "10.0.0.2").Subsets;
        await _cluster.Client.Resources<V1Endpoints>().UpdateAsync(changed, Cluster.Cancel);

        await _cluster.UntilAsync(
            async () =>
                await SlicesAsync() is [{ Endpoints: [{ Addresses: ["10.0.0.2"] }] } only] && only.Metadata.Name == slice.Metadata.Name,
            "the same slice with the other address"
        );
    }

    [Fact]
    public async Task A_service_that_gets_a_selector_has_others_slices()
    {
        await CreateAsync(Service("db", selector: null));
        await CreateAsync(Endpoints("db", "10.0.0.1"));
        await _cluster.RunAsync(c => new EndpointSliceMirroringController(c));
        await _cluster.UntilAsync(async () => (await SlicesAsync()).Count == 1, "a slice");

        await _cluster
            .Client.Resources<V1Service>()
            .MergePatchAsync("default", "db", new { spec = new { selector = Make.Labels("db") } }, Cluster.Cancel);

        await _cluster.UntilAsync(async () => (await SlicesAsync()).Count == 0, "no slice");
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private Task<IReadOnlyList<V1EndpointSlice>> SlicesAsync() => _cluster.ListAsync<V1EndpointSlice>();

    private Task CreateAsync<T>(T item)
        where T : class, k8s.IKubernetesObject<V1ObjectMeta> => _cluster.Client.Resources<T>().CreateAsync(item, Cluster.Cancel);

    private static V1Service Service(string name, Dictionary<string, string>? selector) =>
        new()
        {
            Metadata = new() { Name = name, NamespaceProperty = "default" },
            Spec = new() { Selector = selector, Ports = [new() { Port = 5432 }] },
        };

    private static V1Endpoints Endpoints(string name, params string[] addresses) =>
        new()
        {
            Metadata = new() { Name = name, NamespaceProperty = "default" },
            Subsets =
            [
                new()
                {
                    Addresses = [.. addresses.Select(a => new V1EndpointAddress { Ip = a })],
                    Ports = [new() { Port = 5432, Protocol = "TCP" }],
                },
            ],
        };
}
