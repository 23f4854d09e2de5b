using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Runtimes.Cri;
using Wire = ContainerdWire;

namespace Ballast.Kubelet.Containerd;

/// <summary>Has containerd turn an image's layers into snapshots, from which containers and volumes are made.</summary>
/// <param name="client">Has a lease, so what fails halfway is collected.</param>
/// <param name="snapshotter">Its name: <c>overlayfs</c>.</param>
internal sealed class Unpacker(ContainerdClient client, string snapshotter)
{
    /// <summary>The words of Go's readers for bad data. containerd has no code for it, and any other failure is the node's.</summary>
    private static readonly string[] BadData = ["archive/tar", "unexpected EOF", "gzip:", "flate:", "magic number"];

    private readonly ContentStore _content = new(client);

    /// <param name="id">The digest of the image's configuration.</param>
    /// <returns>The name of the topmost snapshot; empty if there are no layers.</returns>
    /// <exception cref="InvalidDataException">A layer is damaged.</exception>
    public async Task<string> UnpackAsync(string id, IEnumerable<Layer> layers, CancellationToken cancel)
    {
        var top = "";
        foreach (var layer in layers)
        {
            // Before the check: a snapshot that another image has left behind may be collected at any moment.
            await client.LeaseSnapshotAsync(snapshotter, layer.On(top), cancel);
            if (!await ExistsAsync(layer.On(top), cancel))
                await ApplyAsync(layer, top, cancel);
            top = layer.On(top);
        }
        await _content.LabelAsync(id, new() { [$"containerd.io/gc.ref.snapshot.{snapshotter}"] = top }, cancel);
        return top;
    }

    private static InvalidDataException Damaged(Exception? cause = null) => new(ArchiveReader.Damaged("a layer cannot be unpacked"), cause);

    public async Task<bool> ExistsAsync(string snapshot, CancellationToken cancel)
    {
        try
        {
            await client.Snapshots.StatAsync(new() { Snapshotter = snapshotter, Key = snapshot }, cancellationToken: cancel).Answer(cancel);
            return true;
        }
        catch (RuntimeException e) when (e.IsNotFound)
        {
            return false;
        }
    }

    private async Task ApplyAsync(Layer layer, string parent, CancellationToken cancel)
    {
        var key = $"extract-{Guid.NewGuid():N} {layer.On(parent)}";
        var name = layer.On(parent);
        var draft = await client
            .Snapshots.PrepareAsync(
                new()
                {
                    Snapshotter = snapshotter,
                    Key = key,
                    Parent = parent,
                },
                cancellationToken: cancel
            )
            .Answer(cancel);
        try
        {
            var request = new Wire.ApplyRequest { Diff = layer.Blob.ToWire(), Mounts = { draft.Mounts } };
            // Other images will take this snapshot by its name, so it must be what that says.
            if ((await client.Diff.ApplyAsync(request, cancellationToken: cancel).Answer(cancel)).Applied.Digest != layer.DiffId)
                throw Damaged();
            await client.SyncLayersAsync(cancel);
            await client
                .Snapshots.CommitAsync(
                    new()
                    {
                        Snapshotter = snapshotter,
                        Key = key,
                        Name = name,
                    },
                    cancellationToken: cancel
                )
                .Answer(cancel);
        }
        catch (RuntimeException e) when (e.IsAlreadyThere)
        {
            // Another load or pull was faster.
        }
        catch (RuntimeException e) when (!e.IsOutage && BadData.Any(sign => e.Message.Contains(sign, StringComparison.Ordinal)))
        {
            throw Damaged(e);
        }
    }
}
