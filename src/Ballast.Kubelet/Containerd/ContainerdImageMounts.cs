using Ballast.Kubelet.Runtimes;

namespace Ballast.Kubelet.Containerd;

/// <summary>Mounts images with <c>ctr</c>, because containerd can do it through CRI only since version 2.1.</summary>
internal sealed class ContainerdImageMounts(Ctr ctr) : IImageMounts
{
    public async Task MountAsync(Image image, string folder, CancellationToken cancel)
    {
        // The snapshot is named after the folder, and outlives a reboot.
        if (Directory.Exists(folder))
            await UnmountAsync(folder, cancel);
        Directory.CreateDirectory(folder);
        await ctr.RunAsync(["images", "mount", image.Id, folder], cancel);
        // Without this label, containerd collects the snapshot after a day.
        await ctr.RunAsync(["snapshots", "label", folder, "containerd.io/gc.root=kubelet"], cancel);
    }

    public Task UnmountAsync(string folder, CancellationToken cancel) => ctr.RunAsync(["images", "unmount", "--rm", folder], cancel);
}
