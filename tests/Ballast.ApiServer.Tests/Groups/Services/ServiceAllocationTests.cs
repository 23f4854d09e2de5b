using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Groups;
using Ballast.ApiServer.Groups.Core;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Ballast.Testing;
using Ballast.Testing.ApiServer;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ApiServer.Tests.Groups.Services;

public sealed class ServiceAllocationTests
{
    private static readonly CancellationToken Cancel = TestContext.Current.CancellationToken;

    private readonly InMemoryCatalog _catalog = new();
    private readonly InMemoryRawStore _raw = new();

    [Fact]
    public async Task A_dual_stack_service_gets_an_address_of_each_family_and_can_give_one_back()
    {
        await RangeAsync("10.96.0.0/28, 'fd00::/120'");
        var both = Service("s", "ipFamilyPolicy: PreferDualStack, ipFamilies: [IPv6], ports: [{port: 80}]");
        await WriteAsync(both);
        Assert.Equal(["IPv6", "IPv4"], both.Strings("spec", "ipFamilies"));
        Assert.Equal(["fd00", "10.9"], both.ClusterIps.Select(ip => ip[..4]));

        var (one, _) = BuiltIns.Updated("services", both, Service("s", "ipFamilyPolicy: SingleStack, ports: [{port: 80}]"));
        await WriteAsync(one, both);
        Assert.Equal(both.ClusterIps.Take(1), await AddressesAsync());
    }

    [Fact]
    public async Task All_of_a_range_is_given_out_and_then_no_more()
    {
        await RangeAsync("10.96.0.0/28");
        var services = Enumerable.Range(0, 14).Select(i => Service($"s{i}")).ToList();
        foreach (var service in services)
            await WriteAsync(service);

        Assert.Equal(
            Enumerable.Range(1, 14).Select(i => $"10.96.0.{i}").Order(StringComparer.Ordinal),
            services.Select(s => s["spec"]!["clusterIP"]!.GetValue<string>()).Order(StringComparer.Ordinal)
        );
        var full = await Assert.ThrowsAsync<StatusException>(() => WriteAsync(Service("more")));
        Assert.Equal("Internal error occurred: failed to allocate a serviceIP: range is full", full.Message);

        await WriteAsync(null, services[3]);
        var next = Service("next");
        await WriteAsync(next);
        Assert.Equal(services[3]["spec"]!["clusterIP"]!.GetValue<string>(), next["spec"]!["clusterIP"]!.GetValue<string>());
    }

    [Theory]
    [InlineData("10.96.0.7", "failed to allocate IP 10.96.0.7: provided IP is already allocated")]
    [InlineData("10.97.0.1", "failed to allocate IP 10.97.0.1: provided IP (10.97.0.1) is not in the valid range")]
    public async Task An_address_asked_for_is_refused_where_it_cannot_be_had(string address, string why)
    {
        await RangeAsync("10.96.0.0/24");
        await WriteAsync(Service("first", "clusterIP: 10.96.0.7, ports: [{port: 80}]"));

        var refused = await Assert.ThrowsAsync<StatusException>(() =>
            WriteAsync(Service("second", $"clusterIP: {address}, ports: [{{port: 80}}]"))
        );
        Assert.Equal($"Service \"second\" is invalid: spec.clusterIPs[0]: Invalid value: [\"{address}\"]: {why}", refused.Message);
    }

    [Fact]
    public async Task A_node_port_asked_for_is_refused_where_it_cannot_be_had_and_no_address_is_taken()
    {
        await RangeAsync("10.96.0.0/24");
        await WriteAsync(Service("first", "type: NodePort, ports: [{port: 80, nodePort: 30080}]"));

        var taken = await Assert.ThrowsAsync<StatusException>(() =>
            WriteAsync(Service("second", "type: NodePort, ports: [{port: 80, nodePort: 30080}]"))
        );
        var outside = await Assert.ThrowsAsync<StatusException>(() =>
            WriteAsync(Service("second", "type: NodePort, ports: [{port: 80, nodePort: 80}]"))
        );

        Assert.Equal(
            "Service \"second\" is invalid: spec.ports[0].nodePort: Invalid value: 30080: provided port is already allocated",
            taken.Message
        );
        Assert.EndsWith(
            "provided port is not in the valid range. The range of valid ports is 30000-32767",
            outside.Message,
            StringComparison.Ordinal
        );
        Assert.Single(await AddressesAsync());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(30053)]
    public async Task The_protocols_of_a_new_services_port_share_a_node_port(int asked)
    {
        await RangeAsync("10.96.0.0/24");
        var service = Service(
            "dns",
            $"type: NodePort, ports: [{{name: t, port: 53}}, {{name: w, port: 80}}, "
                + $"{{name: u, port: 53, protocol: UDP, nodePort: {asked}}}]"
        );

        await WriteAsync(service);

        var ports = service.NodePorts.ToList();
        Assert.Equal([asked == 0 ? ports[0] : asked, ports[1], ports[0]], ports);
        Assert.Equal(2, (await new NodePortAllocator(_raw, BuiltInOptions.Default.NodePorts, new Random(1)).TakenAsync(Cancel)).Count);
    }

    /// <summary>Upstream refuses that in a new service, but earlier releases took it, and undo must create such a one again.</summary>
    [Fact]
    public async Task Two_ports_of_different_protocols_may_ask_for_the_same_node_port()
    {
        await RangeAsync("10.96.0.0/24");
        const string Ports = "[{name: t, port: 80, nodePort: 30011}, {name: u, port: 81, protocol: UDP, nodePort: 30011}]";

        await WriteAsync(Service("s", $"type: NodePort, ports: {Ports}"));

        Assert.Equal([30011], await new NodePortAllocator(_raw, BuiltInOptions.Default.NodePorts, new Random(1)).TakenAsync(Cancel));
    }

    [Fact]
    public async Task The_health_check_needs_a_node_port_of_its_own()
    {
        await RangeAsync("10.96.0.0/24");
        const string Spec = "externalTrafficPolicy: Local, healthCheckNodePort: 30011, ports: [{port: 80, nodePort: 30011}]";
        var refused = await Assert.ThrowsAsync<StatusException>(() => WriteAsync(Service("s", $"type: LoadBalancer, {Spec}")));
        Assert.EndsWith(
            "spec.healthCheckNodePort: Invalid value: 30011: provided port is already allocated",
            refused.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task An_update_gives_back_what_it_no_longer_has()
    {
        await RangeAsync("10.96.0.0/24");
        var old = Service("s", "type: NodePort, ports: [{port: 80}]");
        await WriteAsync(old);
        var now = BuiltIns.Updated("services", old, Service("s", "type: ClusterIP, ports: [{port: 80}]")).Document;

        await WriteAsync(now, old);

        Assert.Single(await AddressesAsync());
        Assert.Empty(await new NodePortAllocator(_raw, BuiltInOptions.Default.NodePorts, new Random(1)).TakenAsync(Cancel));
    }

    [Fact]
    public async Task Headless_and_external_services_take_no_address()
    {
        await RangeAsync("10.96.0.0/24");
        await WriteAsync(Service("h", "clusterIP: None"));
        await WriteAsync(Service("e", "type: ExternalName, externalName: x.y"));
        Assert.Empty(await AddressesAsync());
    }

    [Fact]
    public async Task A_service_from_before_clusterIPs_keeps_its_address()
    {
        await RangeAsync("10.96.0.0/24");
        var (old, updated) = (Service("s", "clusterIP: 10.96.0.7"), Service("s", "clusterIP: 10.96.0.7"));
        await WriteAsync(old);
        old.ObjectAt("spec").Remove("clusterIPs");
        await _catalog["services"].AddAsync(old);

        await new ServiceAllocationRepair(
            _catalog,
            _raw,
            BuiltInOptions.Default.NodePorts,
            new FakeTimeProvider(),
            new WarningLog()
        ).RunOnceAsync(Cancel);
        await WriteAsync(updated, old);
        Assert.Equal(["10.96.0.7"], await AddressesAsync());
        await WriteAsync(null, old);
        Assert.Empty(await AddressesAsync());
    }

    [Fact]
    public async Task Repair_finds_what_a_crash_left()
    {
        await RangeAsync("10.96.0.0/24");
        var time = new FakeTimeProvider();
        var (kept, lost) = (Service("kept", "type: NodePort, ports: [{port: 80}]"), Service("lost", "type: NodePort, ports: [{port: 80}]"));
        await WriteAsync(kept);
        await WriteAsync(lost);
        await _catalog["services"].AddAsync(kept);
        await _catalog["services"].AddAsync(Service("unallocated", "clusterIP: 10.96.0.99, ports: [{port: 80}]"));
        var repair = new ServiceAllocationRepair(
            _catalog,
            _raw,
            BuiltInOptions.Default.NodePorts,
            time,
            NullLogger<ServiceAllocationRepair>.Instance
        );

        await repair.RunOnceAsync(Cancel);
        await repair.RunOnceAsync(Cancel);

        Assert.Equal(
            new[] { "10.96.0.99", kept["spec"]!["clusterIP"]!.GetValue<string>() }.Order(StringComparer.Ordinal),
            (await AddressesAsync()).Order(StringComparer.Ordinal)
        );
        Assert.Equal(
            Ports(kept),
            (await new NodePortAllocator(_raw, BuiltInOptions.Default.NodePorts, new Random(1)).TakenAsync(Cancel)).Order()
        );
    }

    /// <summary>What the repair read was given back, and taken by a service of the same name, before it came to act.</summary>
    [Fact]
    public async Task Repair_leaves_an_address_that_was_taken_anew()
    {
        await RangeAsync("10.96.0.0/24");
        var service = Service("s", "clusterIP: 10.96.0.7, ports: [{port: 80}]");
        await WriteAsync(service);
        var read = (
            await _catalog["ipaddresses", "networking.k8s.io"].Objects.GetAsync("10.96.0.7", ReadConsistency.Any, Cancel)
        )!.ToDocument();
        await WriteAsync(null, service);
        await WriteAsync(Service("s", "clusterIP: 10.96.0.7, ports: [{port: 80}]"));

        await new ClusterIPAllocator(_catalog, new Random(1)).ReleaseAsync(read, Cancel);

        Assert.Equal(["10.96.0.7"], await AddressesAsync());
    }

    /// <summary>The repair starts with the server, before bootstrap has made the cluster's ServiceCIDR.</summary>
    [Fact]
    public async Task Repair_waits_for_the_ServiceCIDR_and_not_for_long()
    {
        var (time, log) = (new FakeTimeProvider(), new WarningLog());
        await _catalog["services"].AddAsync(Service("early", "clusterIP: 10.96.0.1, ports: [{port: 443}]"));
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        var running = new ServiceAllocationRepair(_catalog, _raw, BuiltInOptions.Default.NodePorts, time, log).RunAsync(stop.Token);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Empty(await AddressesAsync());

        await RangeAsync("10.96.0.0/24");
        time.Advance(TimeSpan.FromSeconds(1));
        await Eventually.TrueAsync(async () =>
        {
            time.Advance(TimeSpan.FromMilliseconds(10));
            return (await AddressesAsync()).Any();
        });

        Assert.Empty(log.Warnings);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Fact]
    public async Task Repair_does_not_warn_of_a_service_that_is_created_while_it_reads()
    {
        await RangeAsync("10.96.0.0/24");
        var (log, ports, service) = (new WarningLog(), new HeldRead(_raw), Service("new"));
        var repair = new ServiceAllocationRepair(_catalog, ports, BuiltInOptions.Default.NodePorts, new FakeTimeProvider(), log);
        var running = repair.RunOnceAsync(Cancel);

        await WriteAsync(service);
        await _catalog["services"].AddAsync(service);
        ports.Released.SetResult();
        await running;

        Assert.Empty(log.Warnings);
    }

    /// <summary>Carries out what the transaction would.</summary>
    private async Task WriteAsync(JsonObject? service, JsonObject? old = null)
    {
        var allocation = new ServiceAllocation(new(_catalog, new Random(1)), new(_raw, BuiltInOptions.Default.NodePorts, new Random(1)));
        var addresses = _catalog["ipaddresses", "networking.k8s.io"].Objects;
        foreach (var change in await allocation.PrepareAsync(new(new("test", []), "", ""), service, old, Cancel))
        {
            await (
                change.Key.Split('/') switch
                {
                    ["ipaddresses", var address] when change.IsDeleted => addresses.DeleteAsync(address, change.Version, Cancel),
                    ["ipaddresses", var address] => addresses.CreateAsync(address, change.Replacement!.Json, null, Cancel),
                    _ when change.Version == 0 => _raw.CreateAsync(change.Key, change.Replacement!.Json, Cancel),
                    _ => (Task)_raw.UpdateAsync(change.Key, change.Version, change.Replacement!.Json, Cancel),
                }
            );
        }
    }

    private static JsonObject Service(string name, string spec = "ports: [{port: 80}]") =>
        BuiltIns.Created("services", $"metadata: {{name: {name}, namespace: d}}\nspec: {{{spec}}}");

    private static IEnumerable<int> Ports(JsonObject service) => service.NodePorts;

    private Task RangeAsync(string cidr) =>
        _catalog["servicecidrs", "networking.k8s.io"].AddAsync(BuiltIns.Yaml($"metadata: {{name: kubernetes}}\nspec: {{cidrs: [{cidr}]}}"));

    private async Task<IEnumerable<string>> AddressesAsync() =>
        (await _catalog["ipaddresses", "networking.k8s.io"].Objects.ListAsync(new(""), Cancel)).Objects.Select(o => o.Attributes.Name);

    private sealed class HeldRead(IRawStore store) : IRawStore
    {
        public TaskCompletionSource Released { get; } = new();

        public IRawStore While(IReadOnlyList<WriteCondition> conditions) => this;

        public async Task<RawValue?> GetAsync(string key, CancellationToken cancel)
        {
            await Released.Task;
            return await store.GetAsync(key, cancel);
        }

        public Task<long> CreateAsync(string key, ReadOnlyMemory<byte> json, CancellationToken cancel) =>
            store.CreateAsync(key, json, cancel);

        public Task<long> UpdateAsync(string key, long expectedVersion, ReadOnlyMemory<byte> json, CancellationToken cancel) =>
            store.UpdateAsync(key, expectedVersion, json, cancel);
    }

    private sealed class WarningLog : ILogger<ServiceAllocationRepair>
    {
        public System.Collections.Concurrent.ConcurrentQueue<string> Warnings { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (IsEnabled(logLevel))
                Warnings.Enqueue(formatter(state, exception));
        }
    }
}
