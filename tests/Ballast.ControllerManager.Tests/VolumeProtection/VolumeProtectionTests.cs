using Ballast.ControllerManager.VolumeProtection;
using Ballast.Testing;
using k8s.Models;

namespace Ballast.ControllerManager.Tests.VolumeProtection;

public sealed class VolumeProtectionTests : IAsyncDisposable
{
    private readonly Cluster _cluster = new();

    [Fact]
    public async Task A_bound_volume_stays_until_it_is_released()
    {
        var volumes = _cluster.Client.Resources<V1PersistentVolume>();
        await volumes.CreateAsync(Make.Volume("disk") with { Status = new() { Phase = "Bound" } }, Cluster.Cancel);
        await volumes.MergePatchAsync(null, "disk", new { status = new { phase = "Bound" } }, Cluster.Cancel, "status");
        await _cluster.RunAsync(c => new VolumeProtectionController(c));
        await _cluster.UntilAsync(
            async () =>
                (await _cluster.GetAsync<V1PersistentVolume>("disk", null)).Metadata.Finalizers?.Contains("kubernetes.io/pv-protection")
                == true,
            "the finalizer"
        );

        await volumes.DeleteAsync(null, "disk", null, Cluster.Cancel);
        Assert.NotNull((await _cluster.GetAsync<V1PersistentVolume>("disk", null)).Metadata.DeletionTimestamp);
        await volumes.MergePatchAsync(null, "disk", new { status = new { phase = "Released" } }, Cluster.Cancel, "status");

        await _cluster.UntilAsync(async () => await volumes.FindAsync(null, "disk", Cluster.Cancel) is null, "the volume's end");
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();
}
