using Ballast.ControllerManager.EphemeralVolumes;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.EphemeralVolumes;

public sealed class EphemeralVolumeTests : IAsyncDisposable
{
    private readonly Cluster _cluster = new();

    [Fact]
    public async Task An_ephemeral_volume_gets_a_claim_that_is_the_pods()
    {
        await _cluster.RunAsync(c => new EphemeralVolumeController(c));

        var pod = await _cluster.Client.Resources<V1Pod>().CreateAsync(Pod(), Cluster.Cancel);

        var claim = await ClaimAsync();
        var owner = Assert.Single(claim.Metadata.OwnerReferences);
        Assert.Equal((pod.Metadata.Uid, true), (owner.Uid, owner.Controller));
        Assert.Equal("fast", claim.Spec.StorageClassName);
        Assert.Equal("app", claim.Metadata.Labels["of"]);
    }

    [Fact]
    public async Task A_claim_that_somebody_deletes_is_made_anew()
    {
        await _cluster.RunAsync(c => new EphemeralVolumeController(c));
        await _cluster.Client.Resources<V1Pod>().CreateAsync(Pod(), Cluster.Cancel);
        var first = await ClaimAsync();

        await _cluster.Client.Resources<V1PersistentVolumeClaim>().DeleteAsync("default", "app-scratch", null, Cluster.Cancel);

        await _cluster.UntilAsync(async () => (await ClaimAsync()).Metadata.Uid != first.Metadata.Uid, "another claim");
    }

    [Fact]
    public async Task A_claim_of_the_name_that_is_not_the_pods_is_left_alone_and_told_of()
    {
        await _cluster.Client.Resources<V1PersistentVolumeClaim>().CreateAsync(Make.Claim("app-scratch"), Cluster.Cancel);
        await _cluster.Client.Resources<V1Pod>().CreateAsync(Pod(), Cluster.Cancel);

        await _cluster.RunAsync(c => new EphemeralVolumeController(c));

        const string told =
            "Warning FailedBinding ephemeral volume scratch: "
            + "PVC default/app-scratch was not created for pod default/app (pod is not owner)";
        await _cluster.Events.UntilAsync(told);
        Assert.Null((await ClaimAsync()).Metadata.OwnerReferences);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private async Task<V1PersistentVolumeClaim> ClaimAsync()
    {
        V1PersistentVolumeClaim? claim = null;
        await _cluster.UntilAsync(
            async () =>
                (claim = await _cluster.Client.Resources<V1PersistentVolumeClaim>().FindAsync("default", "app-scratch", Cluster.Cancel))
                    is not null,
            "the claim"
        );
        return claim!;
    }

    private static V1Pod Pod()
    {
        var pod = Make.Pod("app", "app");
        var template = new V1PersistentVolumeClaimTemplate
        {
            Metadata = new() { Labels = new Dictionary<string, string> { ["of"] = "app" } },
            Spec = new() { StorageClassName = "fast" },
        };
        return pod with
        {
            Spec = pod.Spec with
            {
                Volumes =
                [
                    new()
                    {
                        Name = "scratch",
                        Ephemeral = new() { VolumeClaimTemplate = template },
                    },
                ],
            },
        };
    }
}
