using Ballast.Client;
using Ballast.Client.Volumes;
using Ballast.ControllerManager.LocalPaths;
using Ballast.ControllerManager.VolumeBinding;
using Ballast.Testing;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.LocalPaths;

public sealed class LocalPathTests : IAsyncDisposable
{
    private readonly Cluster _cluster = new();

    [Theory]
    [InlineData("Delete", false, true)]
    [InlineData("Delete", true, true)]
    [InlineData("Retain", true, false)]
    public async Task The_node_is_asked_to_delete_the_data_only_if_the_policy_says_so(string policy, bool volumeFirst, bool asked)
    {
        var volume = "pvc-" + (await ClaimAsync(policy)).Uid();
        await _cluster.UntilAsync(
            async () => (await _cluster.GetAsync<V1PersistentVolumeClaim>("data")).Status?.Phase == "Bound",
            "the binding"
        );
        var affinity = (await _cluster.GetAsync<V1PersistentVolume>(volume, null)).Spec.NodeAffinity.Required;
        Assert.Equal(["node-1"], affinity.NodeSelectorTerms.Single().MatchExpressions.Single().Values);

        if (volumeFirst)
            await _cluster.Client.Resources<V1PersistentVolume>().DeleteAsync(null, volume, null, Cluster.Cancel);
        await _cluster.Client.Resources<V1PersistentVolumeClaim>().DeleteAsync("default", "data", null, Cluster.Cancel);

        await _cluster.UntilAsync(async () => (await _cluster.ListAsync<V1PersistentVolume>(null)).Count == 0, "the volume goes");
        Assert.Equal(
            asked,
            (await _cluster.GetAsync<V1Node>("node-1", null)).GetAnnotation(LocalPath.DeleteAnnotation + volume) is not null
        );
    }

    [Fact]
    public async Task That_a_folder_was_made_moves_from_its_own_node_to_the_volume()
    {
        var (nodes, volume) = (_cluster.Client.Resources<V1Node>(), "pvc-" + (await ClaimAsync()).Uid());
        var note = LocalPath.CreatedOnNodeAnnotation + volume;
        var patch = new { metadata = new { annotations = new Dictionary<string, string> { [note] = "true" } } };
        await nodes.CreateAsync(Make.Node("other"), Cluster.Cancel);

        await nodes.MergePatchAsync(null, "other", patch, Cluster.Cancel);
        await nodes.MergePatchAsync(null, "node-1", patch, Cluster.Cancel);

        await _cluster.UntilAsync(async () => (await _cluster.GetAsync<V1Node>("node-1", null)).GetAnnotation(note) is null, "the move");
        Assert.Equal("true", (await _cluster.GetAsync<V1PersistentVolume>(volume, null)).GetAnnotation(LocalPath.CreatedAnnotation));
        Assert.NotNull((await _cluster.GetAsync<V1Node>("other", null)).GetAnnotation(note));
    }

    [Fact]
    public async Task A_claim_that_a_folder_cannot_satisfy_is_told_why()
    {
        await ClaimAsync(mode: "ReadWriteMany");
        await _cluster.Events.UntilAsync("*must be ReadWriteOnce*");
        Assert.Empty(await _cluster.ListAsync<V1PersistentVolume>(null));
    }

    [Fact]
    public async Task A_claim_whose_node_is_gone_goes_back_to_the_scheduler()
    {
        await ClaimAsync(node: "gone");
        await _cluster.UntilAsync(
            async () => (await _cluster.GetAsync<V1PersistentVolumeClaim>("data")).GetAnnotation(StorageAnnotations.SelectedNode) is null,
            "no selected node"
        );
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private async Task<V1PersistentVolumeClaim> ClaimAsync(string policy = "Delete", string mode = "ReadWriteOnce", string node = "node-1")
    {
        await _cluster.Client.Resources<V1Node>().CreateAsync(Make.Node("node-1"), Cluster.Cancel);
        var storageClass = new V1StorageClass
        {
            Metadata = new() { Name = "folders" },
            Provisioner = LocalPath.Provisioner,
            ReclaimPolicy = policy,
            VolumeBindingMode = "WaitForFirstConsumer",
        };
        await _cluster.Client.Resources<V1StorageClass>().CreateAsync(storageClass, Cluster.Cancel);
        await _cluster.RunAsync(c => new VolumeBinder(c), c => new LocalPathProvisioner(c));
        var claim = new V1PersistentVolumeClaim
        {
            Metadata = new V1ObjectMeta { Name = "data", NamespaceProperty = "default" }.With(StorageAnnotations.SelectedNode, node),
            Spec = new()
            {
                StorageClassName = "folders",
                AccessModes = [mode],
                Resources = new() { Requests = new Dictionary<string, ResourceQuantity> { ["storage"] = new("1Gi") } },
            },
        };
        return await _cluster.Client.Resources<V1PersistentVolumeClaim>().CreateAsync(claim, Cluster.Cancel);
    }
}
