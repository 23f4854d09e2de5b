using Ballast.Client;
using Ballast.ControllerManager.LoadBalancers;
using Ballast.Testing;
using k8s;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.LoadBalancers;

[Collection(nameof(Idle))]
public sealed class LoadBalancerControllerTests : IAsyncDisposable
{
    private const string Pool = "pool: [192.0.2.1-192.0.2.3, '2001:db8::10']";
    private const string NoPool = "enabled: true";

    private readonly Cluster _cluster = new();

    private ResourceClient<V1Service> Services => _cluster.Client.Resources<V1Service>();

    [Fact]
    public async Task Each_gets_an_address_of_its_own_until_the_pool_is_exhausted_and_again_when_one_is_free()
    {
        await NodeAsync("in-the-pool", "192.0.2.1");
        await StartAsync(Pool);
        await ServiceAsync("both", "ipFamilies: [IPv6, IPv4]");
        await HasAsync("both", "2001:db8::10, 192.0.2.2");
        await ServiceAsync("second");
        await HasAsync("second", "192.0.2.3");
        await ServiceAsync("third");
        await WaitsAsync("third", "PoolExhausted");

        await Services.MergePatchAsync("default", "both", """{"spec":{"type":"ClusterIP"}}""", Cluster.Cancel);
        await HasAsync("third", "192.0.2.2");
        await HasAsync("both", "");
        Assert.Null(AssignedAddresses.ConditionOf(await _cluster.GetAsync<V1Service>("both")));
        await _cluster.Events.UntilAsync("Normal EnsuredLoadBalancer Ensured load balancer at 192.0.2.3");
        await _cluster.Events.SingleAsync("Warning SyncLoadBalancerFailed All addresses of*");
    }

    [Fact]
    public async Task Many_at_once_get_different_addresses()
    {
        await StartAsync("pool: [192.0.2.0/24]");
        await Task.WhenAll(Enumerable.Range(0, 40).Select(i => ServiceAsync($"s{i}")));
        await _cluster.UntilAsync(
            async () => (await _cluster.ListAsync<V1Service>()).SelectMany(AssignedAddresses.Of).Distinct().Count() == 40,
            "40 addresses"
        );
        Assert.Distinct(await _cluster.Events.UntilAsync("*", 40));
    }

    [Fact]
    public async Task A_requested_address_is_given_if_it_is_in_the_pool_and_free()
    {
        await ServiceAsync("any");
        await ServiceAsync("asks", "loadBalancerIP: 192.0.2.1");
        await StartAsync(Pool);
        await HasAsync("asks", "192.0.2.1");
        await HasAsync("any", "192.0.2.2");
        foreach (var (name, address) in new[] { ("taken", "192.0.2.2"), ("outside", "198.51.100.1"), ("nonsense", "web") })
        {
            await ServiceAsync(name, $"loadBalancerIP: {address}");
            await WaitsAsync(name, "AddressUnavailable");
        }
        await Services.MergePatchAsync("default", "any", """{"spec":{"loadBalancerIP":"192.0.2.3"}}""", Cluster.Cancel);
        await HasAsync("any", "192.0.2.3");
        await HasAsync("taken", "192.0.2.2");
    }

    [Fact]
    public async Task What_is_another_controllers_is_left_alone_even_when_this_one_is_turned_off()
    {
        await ServiceAsync("classy", "loadBalancerClass: example.com/metal");
        await ServiceAsync("theirs");
        await GiveAsync("theirs", "192.0.2.1");
        await ServiceAsync("ours", "loadBalancerClass: ballast.dev/load-balancer");
        await StartAsync(Pool);
        await HasAsync("ours", "192.0.2.2");
        await ServiceAsync("overwritten");
        await HasAsync("overwritten", "192.0.2.3");
        await GiveAsync("overwritten", "198.51.100.1");

        await ConfigureAsync("enabled: false");
        await HasAsync("ours", "");
        await _cluster.UntilAsync(
            async () => (await _cluster.ListAsync<V1Service>()).All(s => AssignedAddresses.ConditionOf(s) is null),
            "no conditions"
        );
        await HasAsync("theirs", "192.0.2.1");
        await HasAsync("overwritten", "198.51.100.1");
        await HasAsync("classy", "");
    }

    [Theory]
    [InlineData(null)]
    [InlineData("pool: [nonsense]")]
    public async Task Without_valid_settings_nothing_is_written(string? settings)
    {
        await NodeAsync("one", "10.0.0.1");
        var before = await ServiceAsync("web");
        await StartAsync(settings);
        await Idle.WaitAsync();
        Assert.Equal(before.ResourceVersion(), (await _cluster.GetAsync<V1Service>("web")).ResourceVersion());
        await ConfigureAsync(NoPool);
        await HasAsync("web", "10.0.0.1");
    }

    [Fact]
    public async Task Without_a_pool_it_has_the_addresses_of_the_nodes_that_serve_it_best()
    {
        await NodeAsync("control-plane", "10.0.0.1", labels: $"{AssignedAddresses.ExcludeLabel}: ''");
        await StartAsync(NoPool);
        await ServiceAsync("web");
        await HasAsync("web", "10.0.0.1");
        await NodeAsync("lost", "10.0.0.2", ready: "Unknown");
        await NodeAsync("w1", "10.0.0.3");
        await NodeAsync("w2", "10.0.0.4");
        await HasAsync("web", "10.0.0.3, 10.0.0.4");

        await CreateAsync<V1Pod>("name: taker", "spec: {nodeName: w1, containers: [{name: c, ports: [{containerPort: 1, hostPort: 80}]}]}");
        await HasAsync("web", "10.0.0.4");
        await ServiceAsync("local", "externalTrafficPolicy: Local", port: 443);
        await HasAsync("local", "10.0.0.3, 10.0.0.4");
        await CreateAsync<V1EndpointSlice>(
            "name: local, labels: {kubernetes.io/service-name: local}",
            "addressType: IPv4, endpoints: [{addresses: [10.244.0.1], nodeName: w1}]"
        );
        await HasAsync("local", "10.0.0.3");
    }

    [Fact]
    public async Task A_port_of_the_nodes_goes_to_one_Service_and_their_own_ports_to_none()
    {
        await NodeAsync("one", "10.0.0.1");
        await StartAsync(NoPool);
        await ServiceAsync("older", port: 81);
        await HasAsync("older", "10.0.0.1");
        await ServiceAsync("web");
        await HasAsync("web", "10.0.0.1");
        foreach (var port in new[] { 22, 6443 })
        {
            await ServiceAsync($"p{port}", port: port);
            await WaitsAsync($"p{port}", "PortInUse");
        }

        await Services.MergePatchAsync("default", "older", """{"spec":{"ports":[{"port":80}]}}""", Cluster.Cancel);
        await WaitsAsync("older", "PortInUse");
        await HasAsync("web", "10.0.0.1");
        await Services.DeleteAsync("default", "web", null, Cluster.Cancel);
        await HasAsync("older", "10.0.0.1");
    }

    [Theory]
    [InlineData("", "loadBalancerIP: 192.0.2.2", 443, true)]
    [InlineData("", "loadBalancerIP: 192.0.2.2", 80, false)]
    [InlineData("kube-vip.io/loadbalancerIPs: 192.0.2.2", "", 443, true)]
    [InlineData("metallb.io/loadBalancerIPs: 192.0.2.2", "", 443, false)]
    [InlineData("metallb.io/loadBalancerIPs: 192.0.2.2, metallb.universe.tf/allow-shared-ip: k", "", 443, true)]
    [InlineData(
        "metallb.universe.tf/loadBalancerIPs: 192.0.2.2, metallb.io/allow-shared-ip: k",
        "externalTrafficPolicy: Local",
        443,
        false
    )]
    public async Task Two_that_ask_for_one_address_share_it_if_they_can(string annotations, string spec, int port, bool shares)
    {
        await StartAsync(Pool);
        await ServiceAsync("first", $"selector: {{app: a}}, {spec}", annotations: annotations);
        await HasAsync("first", "192.0.2.2");
        await ServiceAsync("second", $"selector: {{app: b}}, {spec}", port, annotations);
        await (shares ? HasAsync("second", "192.0.2.2") : WaitsAsync("second", "AddressUnavailable"));
        await HasAsync("first", "192.0.2.2");
    }

    [Fact]
    public async Task One_that_changes_to_the_port_of_another_leaves_their_address()
    {
        await StartAsync(Pool);
        foreach (var (name, port) in new[] { ("older", 81), ("web", 80) })
        {
            await ServiceAsync(name, port: port, annotations: "metallb.io/allow-shared-ip: k");
            await HasAsync(name, "192.0.2.1");
        }
        await Services.MergePatchAsync("default", "older", """{"spec":{"ports":[{"port":80}]}}""", Cluster.Cancel);
        await HasAsync("older", "192.0.2.2");
        await HasAsync("web", "192.0.2.1");
    }

    [Fact]
    public async Task An_annotation_that_an_earlier_release_ignored_moves_nothing_until_it_changes()
    {
        await ServiceAsync("old", annotations: "metallb.io/loadBalancerIPs: 192.0.2.2, metallb.io/address-pool: lan");
        await GiveAsync("old", "192.0.2.1");
        var given = new
        {
            type = AssignedAddresses.Condition,
            status = "True",
            reason = AssignedAddresses.FromPool,
            message = "192.0.2.1",
        };
        await Services.MergePatchAsync("default", "old", new { status = new { conditions = new[] { given } } }, Cluster.Cancel, "status");
        await StartAsync(Pool);
        await ServiceAsync("later", "ipFamilies: [IPv6]");
        await HasAsync("later", "2001:db8::10");
        await HasAsync("old", "192.0.2.1");
        await _cluster.Events.SingleAsync("Warning AddressKept*");
        await _cluster.Events.SingleAsync("Warning UnsupportedAnnotation*");

        const string Patch = """{"metadata":{"annotations":{"metallb.io/loadBalancerIPs":"192.0.2.3"}}}""";
        await Services.MergePatchAsync("default", "old", Patch, Cluster.Cancel);
        await HasAsync("old", "192.0.2.3");
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private async Task StartAsync(string? settings)
    {
        await CreateAsync<V1ConfigMap>("name: kubeadm-config", "data: {}", "kube-system");
        await ConfigureAsync(settings);
        await _cluster.RunAsync(c => new LoadBalancerController(c));
    }

    private Task<V1ConfigMap> ConfigureAsync(string? settings) =>
        _cluster
            .Client.Resources<V1ConfigMap>()
            .MergePatchAsync(
                "kube-system",
                "kubeadm-config",
                new { data = new Dictionary<string, string> { [settings is null ? "other" : "LoadBalancerServices"] = settings ?? "" } },
                Cluster.Cancel
            );

    private Task<V1Service> ServiceAsync(string name, string spec = "", int port = 80, string annotations = "") =>
        CreateAsync<V1Service>(
            $"name: {name}, annotations: {{{annotations}}}",
            $"spec: {{type: LoadBalancer, ports: [{{port: {port}}}], {spec}}}"
        );

    private Task<V1Node> NodeAsync(string name, string address, string labels = "", string ready = "True") =>
        CreateAsync<V1Node>(
            $"name: {name}, labels: {{{labels}}}",
            $"status: {{addresses: [{{type: InternalIP, address: {address}}}], conditions: [{{type: Ready, status: '{ready}'}}]}}",
            ns: "null"
        );

    private Task<T> CreateAsync<T>(string metadata, string fields, string ns = "default")
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        _cluster
            .Client.Resources<T>()
            .CreateAsync(KubernetesYaml.Deserialize<T>($"{{metadata: {{namespace: {ns}, {metadata}}}, {fields}}}"), Cluster.Cancel);

    private Task<V1Service> GiveAsync(string name, string ip) =>
        Services.MergePatchAsync(
            "default",
            name,
            new { status = new { loadBalancer = new { ingress = new[] { new { ip } } } } },
            Cluster.Cancel,
            "status"
        );

    private Task HasAsync(string name, string addresses) =>
        _cluster.UntilAsync(
            async () => string.Join(", ", AssignedAddresses.Of(await _cluster.GetAsync<V1Service>(name))) == addresses,
            $"{name} at \"{addresses}\""
        );

    private Task WaitsAsync(string name, string reason) =>
        _cluster.UntilAsync(
            async () =>
                await _cluster.GetAsync<V1Service>(name) is var service
                && AssignedAddresses.ConditionOf(service)?.Reason == reason
                && !AssignedAddresses.Of(service).Any(),
            $"{name} pending with {reason}"
        );
}
