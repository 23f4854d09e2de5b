using System.Net;
using Ballast.Client;
using Ballast.ControllerManager.NodeIpam;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.NodeIpam;

public sealed class NodeIpamTests : IAsyncDisposable
{
    private static readonly PodRanges Ranges = new(
        [IPNetwork.Parse("10.1.0.0/16"), IPNetwork.Parse("fd00:1::/48")],
        [IPNetwork.Parse("10.1.0.0/23")],
        24,
        64
    );

    private readonly Cluster _cluster = new();

    private ResourceClient<V1Node> Nodes => _cluster.Client.Resources<V1Node>();

    [Fact]
    public async Task Every_node_gets_a_range_of_each_family_that_no_other_has()
    {
        await Nodes.CreateAsync(
            new()
            {
                Metadata = new() { Name = "old" },
                Spec = new() { PodCIDRs = ["10.1.2.0/24", "fd00:1::/64"] },
            },
            Cluster.Cancel
        );
        foreach (var i in Enumerable.Range(0, 20))
            await Nodes.CreateAsync(Make.Node($"node-{i}"), Cluster.Cancel);

        await _cluster.RunAsync(c => new NodeIpamController(c, Ranges));
        await _cluster.UntilAsync(
            async () => (await _cluster.ListAsync<V1Node>(null)).All(n => n.Spec.PodCIDRs?.Count == 2),
            "ranges for all nodes"
        );

        var nodes = await _cluster.ListAsync<V1Node>(null);
        Assert.Equal(42, nodes.SelectMany(n => n.Spec.PodCIDRs).Distinct().Count());
        Assert.DoesNotContain(nodes.SelectMany(n => n.Spec.PodCIDRs), r => r is "10.1.0.0/24" or "10.1.1.0/24"); // the services'
        Assert.All(nodes.Where(n => n.Metadata.Name != "old"), n => Assert.Equal(n.Spec.PodCIDRs[0], n.Spec.PodCIDR));
    }

    [Fact]
    public async Task Nodes_get_their_ranges_in_parallel()
    {
        foreach (var i in Enumerable.Range(0, 30))
            await Nodes.CreateAsync(Make.Node($"node-{i}"), Cluster.Cancel);
        var (waiting, all) = (0, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        _cluster.Server.Intercept = async (request, cancel) =>
        {
            if (request.Method != HttpMethod.Patch)
                return null;
            if (Interlocked.Increment(ref waiting) == 30)
                all.SetResult();
            await all.Task.WaitAsync(cancel);
            return null;
        };

        await _cluster.RunAsync(c => new NodeIpamController(c, Ranges));

        await _cluster.UntilAsync(
            async () => (await _cluster.ListAsync<V1Node>(null)).SelectMany(n => n.Spec.PodCIDRs ?? []).Distinct().Count() == 60,
            "ranges of their own for all nodes"
        );
    }

    [Theory]
    [InlineData("10.1.77.0/24,fd00:1:0:77::/64", "10.1.77.0/24 fd00:1:0:77::/64")]
    [InlineData("10.1.1.0/24", "10.1.2.0/24 fd00:1::/64")] // taken by the services
    [InlineData("10.1.64.0/18,10.2.0.0/24,nonsense", "10.1.2.0/24 fd00:1::/64")]
    public async Task A_node_that_registers_again_gets_its_ranges_back_if_they_are_free(string previous, string given)
    {
        var node = Make.Node("back");
        node.SetAnnotation("ballast.dev/previous-pod-cidrs", previous);
        await Nodes.CreateAsync(node, Cluster.Cancel);

        await _cluster.RunAsync(c => new NodeIpamController(c, Ranges));
        await _cluster.UntilAsync(
            async () => (node = await Nodes.GetAsync(null, "back", Cluster.Cancel)).Spec.PodCIDR is not null,
            "a range"
        );

        Assert.Equal(given, string.Join(' ', node.Spec.PodCIDRs));
        Assert.Null(node.GetAnnotation("ballast.dev/previous-pod-cidrs"));
    }

    [Fact]
    public async Task The_range_of_a_node_that_is_gone_can_be_given_again()
    {
        var two = new PodRanges([IPNetwork.Parse("10.1.0.0/23")], [], 24, 64);
        await _cluster.RunAsync(c => new NodeIpamController(c, two));
        foreach (var name in (string[])["a", "b", "c"])
            await Nodes.CreateAsync(Make.Node(name), Cluster.Cancel);
        await _cluster.Events.UntilAsync("*status is now: CIDRNotAvailable");
        // The third node can be refused before the other two are patched.
        await _cluster.UntilAsync(
            async () => (await _cluster.ListAsync<V1Node>(null)).Count(n => n.Spec.PodCIDR is not null) == 2,
            "both ranges are given"
        );

        await Nodes.DeleteAsync(
            null,
            (await _cluster.ListAsync<V1Node>(null)).First(n => n.Spec.PodCIDR is not null).Metadata.Name,
            null,
            Cluster.Cancel
        );

        await _cluster.UntilAsync(
            async () => (await _cluster.ListAsync<V1Node>(null)).All(n => n.Spec.PodCIDR is not null),
            "the last range"
        );
    }

    [Theory]
    [InlineData("10.0.0.0/8", 24, "10.200.0.0/15", "10.0.0.0/24")]
    [InlineData("10.0.0.0/23", 24, "0.0.0.0/0", null)]
    [InlineData("fd00::/56", 64, "fd00::/64", "fd00:0:0:1::/64")]
    public void What_others_have_is_not_given(string range, int prefix, string others, string? first)
    {
        var pool = new RangePool(IPNetwork.Parse(range), prefix);
        pool.Occupy(IPNetwork.Parse(others));

        Assert.Equal(first, pool.Take()?.ToString());
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();
}
