using System.Text.Json.Nodes;

namespace Ballast.ControllerManager.Tests.Twins;

public sealed class PodMovesTests
{
    [Fact]
    public void Equal_pods_are_told_apart_by_the_other_pods_on_their_nodes()
    {
        var alone = Pod("web-bbbbb", "node-a", "new");
        var sharing = Pod("web-ccccc", "node-b", "new");
        var old = Pod("web-ddddd", "node-b", "old");

        // The API server lists pods by their names, which are random.
        var ours = PodMoves.SortedPods([alone, sharing, old]);
        var theirs = PodMoves.SortedPods([sharing, alone, old]);

        Assert.Equal(ours.Select(pod => pod.Spec.NodeName), theirs.Select(pod => pod.Spec.NodeName));
    }

    private static JsonObject Pod(string name, string node, string image) =>
        new()
        {
            ["kind"] = "pods",
            ["metadata"] = new JsonObject { ["name"] = name },
            ["spec"] = new JsonObject { ["nodeName"] = node, ["containers"] = new JsonArray(new JsonObject { ["image"] = image }) },
        };
}
