using Ballast.Kubelet.Containerd;
using Ballast.Kubelet.Tests.Cri;
using Ballast.Testing;
using k8s.Models;

namespace Ballast.Kubelet.Tests.Attacks;

/// <summary>A worker returns after its Node was deleted. Its new Node has another pod range, and nobody routes the old one.</summary>
public sealed class DeletedNodeTests : KubeletOnFakeCri
{
    [Fact]
    public async Task The_default_network_moves_to_the_new_range()
    {
        var network = Folder["99-ballast.conflist"];
        await File.WriteAllTextAsync(network, """{"plugins":[{"ipam":{"ranges":[[{"subnet":"10.244.7.0/24"}]]}}]}""", Cancel);
        Fake.Settings = $$"""{"sandboxImage":"{{PauseImage.Reference}}","cni":{"confDir":"{{Folder.Path}}"} }""";
        Run(Runtime, o => o with { Node = o.Node with { StatusUpdateFrequency = TimeSpan.FromMilliseconds(100) } });
        await Eventually.TrueAsync(() => Fake.PodCidr is not null, "the first range");

        string[] podCIDRs = ["10.244.9.0/24"];
        // Without it, the MTU would be this machine's.
        var labels = new Dictionary<string, string> { ["ballast.dev/mtu"] = "1300" };
        var patch = new { metadata = new { labels }, spec = new { podCIDR = podCIDRs[0], podCIDRs } };
        await Client.Resources<V1Node>().MergePatchAsync(null, "node-1", patch, Cancel);

        await Eventually.TrueAsync(() => File.ReadAllText(network).Contains(podCIDRs[0], StringComparison.Ordinal), "the new range");
        Assert.Equal(
            """{"plugins":[{"ipam":{"ranges":[[{"subnet":"10.244.9.0/24"}]]},"mtu":1300,"ballastMtu":1300,"forceAddress":true}]}""",
            await File.ReadAllTextAsync(network, Cancel)
        );
    }
}
