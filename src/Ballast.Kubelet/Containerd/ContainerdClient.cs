using System.Globalization;
using System.Runtime.InteropServices;
using Ballast.ComponentBase.Linux;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Runtimes.Cri;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.Win32.SafeHandles;
using Wire = ContainerdWire;

namespace Ballast.Kubelet.Containerd;

/// <summary>containerd's own API, for what CRI cannot do. It is served on the same socket.</summary>
/// <remarks>These services are the same from 1.6 to 2.x, unlike the output of <c>ctr</c>. 1.6 has no transfer service.</remarks>
/// <param name="cri">The connection to share.</param>
/// <param name="lease">Keeps what these calls create from the garbage collector; null for none.</param>
internal sealed class ContainerdClient(CriConnection cri, string? lease = null)
{
    /// <summary>Where containerd keeps what comes in through CRI.</summary>
    public const string Namespace = "k8s.io";

    private const string SnapshotterFolder = "io.containerd.snapshotter.v1.";

    private readonly CallInvoker _calls = cri.Channel.Intercept(headers =>
    {
        headers.Add("containerd-namespace", Namespace);
        if (lease is not null)
            headers.Add("containerd-lease", lease);
        return headers;
    });

    public Wire.Content.ContentClient Content => new(_calls);

    public Wire.Diff.DiffClient Diff => new(_calls);

    public Wire.Events.EventsClient Events => new(_calls);

    public Wire.Images.ImagesClient Images => new(_calls);

    public Wire.Snapshots.SnapshotsClient Snapshots => new(_calls);

    /// <summary>The snapshotter that pods use. Of all versions, CRI tells it only in the name of the images' folder.</summary>
    public async Task<string> SnapshotterAsync(CancellationToken cancel)
    {
        var folder = Path.GetFileName(await ImageFolderAsync(cancel));
        return folder.StartsWith(SnapshotterFolder, StringComparison.Ordinal) ? folder[SnapshotterFolder.Length..] : "overlayfs";
    }

    /// <summary>Writes unpacked layers to the disk. containerd syncs its record of a layer, but by default not the layer's files.</summary>
    public async Task SyncLayersAsync(CancellationToken cancel)
    {
        var folder = await ImageFolderAsync(cancel);
        using var handle = new SafeFileHandle(Libc.Open(folder, Libc.O_RDONLY | Libc.O_CLOEXEC), ownsHandle: true);
        // A snapshotter that runs as a proxy may have no such folder.
        if (handle.IsInvalid)
            Libc.Sync();
        else if (Libc.SyncFileSystem(handle) != 0)
            throw new RuntimeException($"{folder} cannot be synced: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    /// <summary>Runs <paramref name="work"/> with a lease. Afterwards containerd collects whatever nothing refers to.</summary>
    public async Task WithLeaseAsync(Func<ContainerdClient, Task> work, CancellationToken cancel)
    {
        var leases = new Wire.Leases.LeasesClient(_calls);
        var id = $"ballast-{Guid.NewGuid():N}";
        var expiry = TimeProvider.System.GetUtcNow().AddDays(1).ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);
        await leases
            .CreateAsync(new() { Id = id, Labels = { ["containerd.io/gc.expire"] = expiry } }, cancellationToken: cancel)
            .Answer(cancel);
        try
        {
            await work(new(cri, id));
        }
        finally
        {
            try
            {
                await leases.DeleteAsync(new() { Id = id }, cancellationToken: cancel).Answer(cancel);
            }
            catch (RuntimeException)
            {
                // It expires.
            }
        }
    }

    /// <summary>Adds a snapshot to this client's lease. It need not exist yet.</summary>
    public Task LeaseSnapshotAsync(string snapshotter, string snapshot, CancellationToken cancel)
    {
        var request = new Wire.AddLeaseResourceRequest
        {
            Id = lease,
            Resource = new() { Id = snapshot, Type = $"snapshots/{snapshotter}" },
        };
        return new Wire.Leases.LeasesClient(_calls).AddResourceAsync(request, cancellationToken: cancel).Answer(cancel);
    }

    private async Task<string> ImageFolderAsync(CancellationToken cancel)
    {
        var disks = await cri.Images.ImageFsInfoAsync(new(), cancellationToken: cancel).Answer(cancel);
        return disks.ImageFilesystems.FirstOrDefault()?.FsId?.Mountpoint ?? "";
    }
}
