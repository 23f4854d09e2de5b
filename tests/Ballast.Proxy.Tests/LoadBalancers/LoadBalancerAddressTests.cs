using Ballast.Client;
using Ballast.Proxy.Tests.Fixtures;
using Ballast.Testing;
using Ballast.Testing.Events;
using k8s.Models;

namespace Ballast.Proxy.Tests.LoadBalancers;

public sealed class LoadBalancerAddressTests(Lab lab) : LabTest(lab)
{
    private static readonly string[] Nodes = ["node-1", "node-2"];

    private NetworkNamespace Outside => Lab["outside"];

    [Theory]
    [InlineData("moves4", "192.168.0.201", "192.168.0.201", 4, C)]
    [InlineData("moves6", "fd00::201", "[fd00::201]", 6, "{addresses: ['fd01:2::2'], nodeName: node-2}")]
    public async Task One_node_holds_an_address_of_the_pool_and_it_leads_only_to_its_Service(
        string name,
        string address,
        string host,
        int version,
        string endpoint
    )
    {
        await Api.EndpointsAsync(name, endpoint, version);
        await PutAsync(name, version == 4 ? "10.96.0.1" : "fd02::1", address, AssignedAddresses.FromPool, [80]);
        await Outside.GetsAsync($"{host}:80", "c");
        await HolderAsync(address);
        // Every node listens there, on all its addresses.
        Assert.Equal(Refused, await Outside.AskAsync($"{host}:9090"));

        await Api.DeleteAsync<V1Service>(name);
        await Eventually.TrueAsync(async () => (await HoldersAsync(address)).Count == 0, "no holder");
    }

    [Fact]
    public async Task It_leaves_a_node_that_is_cut_off_and_has_one_holder_after_that()
    {
        const string Address = "192.168.0.202";
        await Api.EndpointsAsync("cut", $"{A}, {C}");
        await PutAsync("cut", "10.96.0.2", Address, AssignedAddresses.FromPool, [80], "Local");
        var first = await HolderAsync(Address);
        await Outside.GetsAsync($"{Address}:80", first == "node-1" ? "a" : "c");

        await Outside.IpAsync($"link set to-{first} nomaster");
        try
        {
            await Outside.GetsAsync($"{Address}:80", first == "node-1" ? "c" : "a");
        }
        finally
        {
            await Outside.IpAsync($"link set to-{first} master br0");
        }
        await Outside.GetsAsync($"{Address}:80", await HolderAsync(Address) == "node-1" ? "a" : "c");
    }

    [Fact]
    public async Task It_leaves_a_node_whose_firewall_forwards_nothing()
    {
        const string Address = "192.168.0.210";
        await Api.EndpointsAsync("firewall", $"{A}, {C}");
        await PutAsync("firewall", "10.96.0.210", Address, AssignedAddresses.FromPool, [80], "Local");
        var first = await HolderAsync(Address);

        await Lab[first].RunAsync("nft", "table inet wall { chain forward { type filter hook forward priority 0; drop; }; }");
        try
        {
            await Eventually.TrueAsync(async () => await HolderAsync(Address) != first, "another holder", TimeSpan.FromSeconds(40));
            await Outside.GetsAsync($"{Address}:80", first == "node-1" ? "c" : "a");
        }
        finally
        {
            await Lab[first].RunAsync("nft", "delete table inet wall");
        }
        await Lab.ReportsAsync(first, "False", Proxy.Nodes.NetworkFailures.Type);
    }

    [Fact]
    public async Task With_the_policy_Local_it_follows_the_pod_which_sees_its_client()
    {
        const string Address = "192.168.0.203";
        await PutAsync("local", "10.96.0.3", Address, AssignedAddresses.FromPool, [80], "Local");
        foreach (var (endpoint, node, pod) in new[] { (A, "node-1", "a"), (C, "node-2", "c"), (B, "node-1", "b") })
        {
            await Api.EndpointsAsync("local", endpoint);
            await Outside.GetsAsync($"{Address}:80", $"{pod} sees 192.168.0.100");
            Assert.Equal(node, await HolderAsync(Address));
        }
    }

    [Fact]
    public async Task An_address_that_another_controller_gave_is_not_announced()
    {
        await Api.EndpointsAsync("theirs", A);
        await PutAsync("theirs", "10.96.0.4", "192.168.0.204", AssignedAddresses.FromPool, [80], recorded: "192.168.0.205");
        await PutAsync("later", "10.96.0.5", "192.168.0.206", AssignedAddresses.FromPool, [80]);
        await HolderAsync("192.168.0.206");
        Assert.Empty(await HoldersAsync("192.168.0.204"));
        Assert.Empty(await HoldersAsync("192.168.0.205"));
    }

    [Fact]
    public async Task A_nodes_address_serves_the_granted_ports_that_the_node_does_not_listen_on()
    {
        await Api.EndpointsAsync("shared", C);
        await PutAsync("shared", "10.96.0.6", "192.168.0.1", AssignedAddresses.OfNodes, [80, 81, 9090], granted: [80, 9090]);
        await Outside.GetsAsync("192.168.0.1:80", "c");
        Assert.Equal(Refused, await Outside.AskAsync("192.168.0.1:81"));
        Assert.Equal(Refused, await Outside.AskAsync("192.168.0.2:80"));
        foreach (var client in new[] { "outside", "node-2", "c" })
            Assert.StartsWith("node-1 sees", await Lab[client].AskAsync("192.168.0.1:9090"), StringComparison.Ordinal);
        await ExpectedEvents
            .In(Api.Client)
            .UntilAsync("Warning PortInUse Node node-1 does not serve port 9090/TCP: a process there listens on it");
    }

    [Fact]
    public async Task Source_ranges_with_the_nodes_let_in_the_holder_too()
    {
        const string Address = "192.168.0.207";
        await Api.EndpointsAsync("ranges", C);
        await PutAsync(
            "ranges",
            "10.96.0.7",
            Address,
            AssignedAddresses.FromPool,
            [80],
            more: "loadBalancerSourceRanges: [192.168.0.0/30]"
        );
        await Lab[await HolderAsync(Address)].GetsAsync($"{Address}:80", "c");
        Assert.Equal(Silence, await Outside.AskAsync($"{Address}:80", 0.3));
    }

    [Theory]
    [InlineData("stays4", "10.96.0.8", "192.168.0.208", 4, A, C)]
    [InlineData(
        "stays6",
        "fd02::8",
        "fd00::208",
        6,
        "{addresses: ['fd01:1::2'], nodeName: node-1}",
        "{addresses: ['fd01:2::2'], nodeName: node-2}"
    )]
    public async Task It_stays_while_its_kube_proxy_is_away_but_not_when_the_machine_is(
        string name,
        string clusterIP,
        string address,
        int version,
        string first,
        string second
    )
    {
        var target = version == 4 ? $"{address}:80" : $"[{address}]:80";
        await Api.EndpointsAsync(name, second, version);
        await PutAsync(name, clusterIP, address, AssignedAddresses.FromPool, [80], "Local");
        Assert.Equal("node-2", await HolderAsync(address));
        await Api.EndpointsAsync(name, $"{first}, {second}", version);
        foreach (var running in new[] { 2, 1 })
        {
            await Lab.StopAsync();
            Lab.Start(running);
            // A new address is taken after the same silence as the old one would be.
            var sentinel = $"192.168.0.1{version}{running}";
            await PutAsync($"{name}-{running}", $"10.96.{version}.{running}", sentinel, AssignedAddresses.FromPool, [80]);
            await HolderAsync(sentinel);
            await Outside.GetsAsync(target, "c");
            Assert.Equal(["node-2"], await HoldersAsync(address));
        }

        await Outside.IpAsync("link set to-node-2 nomaster");
        try
        {
            await Outside.GetsAsync(target, "a");
        }
        finally
        {
            await Outside.IpAsync("link set to-node-2 master br0");
            await Lab.StopAsync();
            Lab.Start();
        }
        await HolderAsync(address);
    }

    [Fact]
    public async Task It_does_not_wait_a_minute_for_a_kube_proxy_whose_rules_lead_to_a_pod_that_is_gone()
    {
        const string Address = "192.168.0.211";
        await Api.EndpointsAsync("outdated", C);
        await PutAsync("outdated", "10.96.0.211", Address, AssignedAddresses.FromPool, [80], "Local");
        Assert.Equal("node-2", await HolderAsync(Address));
        await Lab.StopAsync();
        Lab.Start(nodes: 1);
        await PutAsync("outdated-sentinel", "10.96.0.212", "192.168.0.212", AssignedAddresses.FromPool, [80]);
        await HolderAsync("192.168.0.212");

        await Api.EndpointsAsync("outdated", A);

        // The kernel of node-2 keeps it for the whole minute.
        await Eventually.TrueAsync(async () => (await HoldersAsync(Address)).Count == 2, "node-1 has it too");
        await Outside.GetsAsync($"{Address}:80", "a");
        await Lab.StopAsync();
        Lab.Start();
        Assert.Equal("node-1", await HolderAsync(Address));
    }

    private Task PutAsync(
        string name,
        string clusterIP,
        string address,
        string origin,
        int[] ports,
        string policy = "Cluster",
        string? recorded = null,
        int[]? granted = null,
        string more = ""
    ) =>
        Api.PutAsync<V1Service>(
            name,
            $$$"""
            spec: {type: LoadBalancer, clusterIP: '{{{clusterIP}}}', externalTrafficPolicy: {{{policy}}}, ports: [{{{Ports(ports)}}}],
              {{{more}}} },
            status: {
              loadBalancer: {ingress: [{ip: '{{{address}}}', ipMode: {{{(granted is null ? "VIP" : "Proxy")}}}, ports: [{{{Ports(
                granted ?? []
            )}}}]}]},
              conditions: [{type: {{{AssignedAddresses.Condition}}}, status: 'True', reason: {{{origin}}}, message: '{{{recorded
                ?? address}}}'}]}
            """
        );

    private static string Ports(int[] ports) => string.Join(", ", ports.Select(port => $"{{port: {port}, protocol: TCP}}"));

    private async Task<string> HolderAsync(string address)
    {
        List<string> holders = [];
        await Eventually.TrueAsync(async () => (holders = await HoldersAsync(address)).Count == 1, $"one holder of {address}");
        return holders[0];
    }

    private async Task<List<string>> HoldersAsync(string address)
    {
        var listed = await Task.WhenAll(Nodes.Select(node => Lab[node].RunAsync("ip", "-o", "address", "show", "to", address)));
        return [.. Nodes.Where((_, i) => listed[i].Length > 0)];
    }
}
