using Ballast.Admin.Rollouts;
using Ballast.Client;
using Ballast.Testing.Api;
using k8s.Models;

namespace Ballast.Admin.Tests.Rollouts;

public sealed class NodeMaintenanceTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_upgrade_knows_its_own_marks_also_on_a_node_that_the_user_has_cordoned_and_a_reboot_leaves_them()
    {
        using var server = new InMemoryApiServer();
        using var api = server.CreateClient();
        var nodes = api.Resources<V1Node>();
        await nodes.CreateAsync(
            new()
            {
                Metadata = new() { Name = "w1" },
                Spec = new() { Unschedulable = true },
            },
            Cancel
        );
        var upgrade = NodeMaintenance.ForUpgrade(api, "w1", TimeProvider.System);

        await upgrade.DrainAsync([], TimeSpan.FromMinutes(1), Cancel);
        await new NodeMaintenance(api, "w1", TimeProvider.System).ReturnAsync(Cancel);
        Assert.True(await upgrade.IsUnderWayAsync(Cancel));

        await upgrade.ReturnAsync(Cancel);
        var node = await nodes.GetAsync(null, "w1", Cancel);
        Assert.Equal((true, null), (node.Spec.Unschedulable, node.GetLabel(AssignedAddresses.ExcludeLabel)));
    }
}
