using Ballast.Client;
using Ballast.Client.Controllers;
using Ballast.Client.Informers;
using Ballast.Kubelet.Runtimes;
using Grpc.Core;
using k8s.Models;

namespace Ballast.Kubelet.Volumes.Csi;

/// <summary>
/// Follows how many volumes a driver can attach to this node, if its CSIDriver has <c>nodeAllocatableUpdatePeriodSeconds</c>. On a cloud's
/// machine, each network interface may take the place of a disk.
/// </summary>
internal sealed class AttachLimits(ApiClient api, CsiDrivers drivers, TimeProvider time, ILogger logger)
{
    public async Task RunAsync(CancellationToken cancel)
    {
        // A node without drivers needs no watch.
        await drivers.FirstRegistered.WaitAsync(cancel);
        var settings = new Informer<V1CSIDriver>(api.Resources<V1CSIDriver>(), ListScope.All, time, logger);
        ControllerLoop<string> updates = null!;
        using (updates = new("volume_limits", UpdateAsync, time, logger))
        {
            settings.AddHandler(changed: driver => Schedule(driver.Name()));
            await Task.WhenAll(settings.RunAsync(cancel), updates.RunAsync(1, cancel));
        }

        bool Schedule(string name)
        {
            if (settings.Store.Get("", name)?.Spec?.NodeAllocatableUpdatePeriodSeconds is not { } seconds)
            {
                updates.Queue.CancelDelay(name);
                return false;
            }
            updates.Queue.AddAfter(name, TimeSpan.FromSeconds(Math.Min(seconds, int.MaxValue)));
            return true;
        }

        Task UpdateAsync(string name, CancellationToken token) => Schedule(name) ? RefreshAsync(name, token) : Task.CompletedTask;
    }

    /// <summary>Whether the driver has found no room for this volume. Then its limit is read again, so that the scheduler knows.</summary>
    public async Task<bool> IsExceededAsync(CsiVolume volume, string node, CancellationToken cancel)
    {
        var attachment = await api.Resources<V1VolumeAttachment>().FindAsync(null, volume.AttachmentName(node), cancel);
        if (attachment?.Status is not { Attached: false, AttachError.ErrorCode: (int)StatusCode.ResourceExhausted })
            return false;
        await RefreshAsync(volume.Source.Driver, cancel);
        return true;
    }

    private async Task RefreshAsync(string name, CancellationToken cancel)
    {
        try
        {
            await drivers.RefreshLimitAsync(name, cancel);
        }
        catch (RuntimeException e)
        {
            logger.LogWarning(
                "The CSI driver {Driver} keeps its last limit of volumes, because NodeGetInfo failed: {Error}",
                name,
                e.Message
            );
        }
    }
}
