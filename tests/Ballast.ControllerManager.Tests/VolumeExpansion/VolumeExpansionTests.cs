using Ballast.ControllerManager.VolumeExpansion;
using Ballast.Testing;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.VolumeExpansion;

public sealed class VolumeExpansionTests : IAsyncDisposable
{
    private readonly Cluster _cluster = new();

    [Fact]
    public async Task A_claim_that_grows_waits_for_the_drivers_resizer()
    {
        await BindAsync(v =>
            v with
            {
                Csi = new() { Driver = "csi.example.com", VolumeHandle = "1" },
            }
        );
        await _cluster.RunAsync(c => new VolumeExpansionController(c));

        await GrowAsync();

        await _cluster.Events.UntilAsync("Normal ExternalExpanding waiting for an external controller to expand this PVC");
        await _cluster.Events.SingleAsync("*"); // and nothing of the time before it grew
    }

    [Fact]
    public async Task The_successor_of_a_built_in_driver_is_told_which_claims_are_its()
    {
        await BindAsync(v => v with { AwsElasticBlockStore = new() { VolumeID = "1" } });
        await _cluster.RunAsync(c => new VolumeExpansionController(c));

        await GrowAsync();

        await _cluster.Events.UntilAsync(
            "Normal ExternalExpanding CSI migration enabled for kubernetes.io/aws-ebs; waiting for external resizer to expand the pvc"
        );
        await _cluster.UntilAsync(
            async () =>
                (await _cluster.GetAsync<V1PersistentVolumeClaim>("data")).Metadata.Annotations?.Contains(
                    new("volume.kubernetes.io/storage-resizer", "ebs.csi.aws.com")
                ) == true,
            "the annotation"
        );
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private async Task BindAsync(Func<V1PersistentVolumeSpec, V1PersistentVolumeSpec> source)
    {
        var claims = _cluster.Client.Resources<V1PersistentVolumeClaim>();
        var claim = Make.Claim("data");
        claim = await claims.CreateAsync(claim with { Spec = claim.Spec with { VolumeName = "disk" } }, Cluster.Cancel);
        await claims.MergePatchAsync(
            "default",
            "data",
            new { status = new { phase = "Bound", capacity = new { storage = "1Gi" } } },
            Cluster.Cancel,
            "status"
        );
        var volume = Make.Volume("disk");
        var reference = new V1ObjectReference
        {
            Name = "data",
            NamespaceProperty = "default",
            Uid = claim.Metadata.Uid,
        };
        await _cluster
            .Client.Resources<V1PersistentVolume>()
            .CreateAsync(volume with { Spec = source(volume.Spec) with { ClaimRef = reference } }, Cluster.Cancel);
    }

    private Task GrowAsync() =>
        _cluster
            .Client.Resources<V1PersistentVolumeClaim>()
            .MergePatchAsync(
                "default",
                "data",
                new { spec = new { resources = new { requests = new { storage = "2Gi" } } } },
                Cluster.Cancel
            );
}
