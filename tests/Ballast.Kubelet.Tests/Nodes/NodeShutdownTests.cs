using Ballast.Kubelet.Nodes;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Kubelet.Tests.Nodes;

public sealed class NodeShutdownTests
{
    [Fact]
    public async Task Without_a_grace_period_the_node_still_reports_its_shutdown()
    {
        var (node, wasReported) = (new NodeState(), false);
        var shutdown = new NodeShutdown(
            new() { ShutdownGracePeriod = TimeSpan.Zero },
            workers: null!, // Pods are left alone.
            node,
            TimeProvider.System,
            NullLogger<NodeShutdown>.Instance
        );

        await shutdown.ShutDownAsync(() => wasReported = node.IsShuttingDown, TestContext.Current.CancellationToken);

        Assert.True(wasReported);
    }
}
