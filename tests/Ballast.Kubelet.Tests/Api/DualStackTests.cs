using System.Net;
using Ballast.Testing;
using k8s.Models;

namespace Ballast.Kubelet.Tests.Api;

public sealed class DualStackTests : WholeKubelet
{
    [Fact]
    public async Task A_node_that_gets_a_second_address_reports_both()
    {
        var nodes = Client.Resources<V1Node>();
        var before = new V1NodeStatus { Addresses = [new() { Type = "InternalIP", Address = "127.0.0.1" }] };
        await nodes.CreateAsync(
            new()
            {
                Metadata = new() { Name = "node-1" },
                Status = before,
            },
            Cancel
        );
        Run(change: options => options with { SecondaryNodeIP = IPAddress.IPv6Loopback });
        await Eventually.TrueAsync(async () => (await nodes.GetAsync(null, "node-1", Cancel)).Status.Conditions is not null, "a status");
        Assert.Equal(
            ["127.0.0.1", "::1", "node-1"],
            (await nodes.GetAsync(null, "node-1", Cancel)).Status.Addresses.Select(a => a.Address)
        );
    }
}
