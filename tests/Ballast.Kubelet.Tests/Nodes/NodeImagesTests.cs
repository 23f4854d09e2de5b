using Ballast.Kubelet.Tests.Cri;

namespace Ballast.Kubelet.Tests.Nodes;

public sealed class NodeImagesTests : KubeletOnFakeCri
{
    [Fact]
    public async Task The_node_lists_its_largest_images()
    {
        Fake.Images["small"] = new() { Id = "small", Size = 1 };
        Fake.Images["large"] = new()
        {
            Id = "large",
            Size = 2000,
            RepoTags = { "a:1" },
            RepoDigests = { "a@sha256:1" },
        };

        Run(Runtime, o => o with { Node = o.Node with { MaxImages = 2 } });

        await UntilNodeAsync(node => node.Images is [{ SizeBytes: 2000, Names: ["a@sha256:1", "a:1"] }, { SizeBytes: 1000 }]);
        await StopAsync();
        Run(Runtime, o => o with { Node = o.Node with { MaxImages = 0 } });
        await UntilNodeAsync(node => node.Images is null);
    }
}
