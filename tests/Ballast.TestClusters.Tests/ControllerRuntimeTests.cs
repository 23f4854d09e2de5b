using k8s;
using k8s.Models;

namespace Ballast.TestClusters.Tests;

/// <summary>Requests that controller-runtime's own suite makes.</summary>
public sealed class ControllerRuntimeTests : ClusterTest
{
    [Fact]
    public async Task A_dry_run_creates_a_copy_of_what_was_read()
    {
        await StartAsync(ApiOnly);
        var copy = await CreateAsync("a");
        copy.Metadata.Name = "b";
        await Client.CoreV1.CreateNamespacedConfigMapAsync(copy, Default, dryRun: "All", cancellationToken: Cancel);
        Assert.Equal(["a"], await ConfigMapsAsync());
    }

    [Fact]
    public async Task A_scale_without_a_name_is_applied()
    {
        await StartAsync(ApiOnly);
        await Cluster.ApplyAsync(Web, Cancel);
        var patch = new V1Patch("""{"apiVersion":"autoscaling/v1","kind":"Scale","spec":{"replicas":5}}""", V1Patch.PatchType.ApplyPatch);
        var scale = await Client.AppsV1.PatchNamespacedDeploymentScaleAsync(
            patch,
            "web",
            Default,
            fieldManager: "a",
            force: true,
            cancellationToken: Cancel
        );
        Assert.Equal(5, scale.Spec.Replicas);
    }
}
