using Ballast.ControllerManager.Nodes;
using k8s.Models;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ControllerManager.Tests.Nodes;

public sealed class NodeHealthTests
{
    [Theory]
    [InlineData(50, 5, 20, 150)]
    [InlineData(50, 5, 19, 50)] // under 5 %
    [InlineData(15, 1, 0, 15)] // a short grace period makes no node late
    [InlineData(50, 20, 0, 50)] // nor do rare passes
    public void Flapping_nodes_prolong_the_grace_period_only_if_they_are_many(int grace, int period, int flapping, int allowed)
    {
        var time = new FakeTimeProvider();
        var health = new NodeHealth(time, TimeSpan.FromSeconds(grace));
        var nodes = Enumerable.Range(0, 400).Select(number => Make.Node($"node-{number}")).ToList();

        for (var second = 0; second < 300; second += period)
        {
            health.Listen();
            foreach (var (number, node) in nodes.Index())
            {
                var renewed = DateTime.UnixEpoch.AddSeconds(second - second % (number < flapping ? 30 : 10));
                health.Observe(node, new V1Lease { Spec = new() { RenewTime = renewed } });
            }
            time.Advance(TimeSpan.FromSeconds(period));
        }

        Assert.Equal(TimeSpan.FromSeconds(allowed), health.GracePeriod);
    }
}
