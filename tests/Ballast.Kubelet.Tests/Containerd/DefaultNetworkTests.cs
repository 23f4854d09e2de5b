using System.Net;
using System.Text.Json.Nodes;
using Ballast.ComponentBase.Linux;
using Ballast.Kubelet.Containerd;

namespace Ballast.Kubelet.Tests.Containerd;

public sealed class DefaultNetworkTests : IDisposable
{
    private const string Range = "10.244.1.0/24";

    private readonly string _file = Path.GetTempFileName();

    [Theory]
    [InlineData(null, false, 1450)]
    [InlineData(1300, false, 1300)]
    [InlineData(1300, true, 1450)]
    public void The_MTU_follows_the_node_and_only_the_label_overrules_one_that_was_put_into_the_file(int? edited, bool isStated, int mtu)
    {
        File.WriteAllText(_file, new BridgeNetwork("cni0", "/addresses") { Mtu = edited }.For([IPNetwork.Parse(Range)]));

        DefaultNetwork.Set(_file, [Range], (1400, isStated));
        DefaultNetwork.Set(_file, [Range], (1450, isStated));

        Assert.Equal(mtu, (int?)JsonNode.Parse(File.ReadAllText(_file))!["plugins"]![0]!["mtu"]);
    }

    public void Dispose() => File.Delete(_file);
}
