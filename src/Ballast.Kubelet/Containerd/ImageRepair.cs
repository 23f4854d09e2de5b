using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Runtimes.Cri;
using Grpc.Core;
using Wire = ContainerdWire;

namespace Ballast.Kubelet.Containerd;

/// <summary>
/// Makes Ballast's own containerd forget the parts of images that a power cut has damaged, so that they are fetched or unpacked again.
/// It would go on using them. Any other runtime is left alone.
/// </summary>
internal sealed class ImageRepair(CriConnection connection, ILogger logger)
{
    public const string ContentFolder = "io.containerd.content.v1.content";

    private readonly ContainerdClient _client = new(connection);

    /// <summary>To be run whenever the runtime has started. Ends with the image that every pod needs.</summary>
    public async Task PrepareAsync(CancellationToken cancel)
    {
        try
        {
            if (await ContainerdSettings.OwnRootAsync(connection, cancel) is { } root)
            {
                await RemoveDamagedBlobsAsync(root, cancel);
                await RemoveUnsyncedLayersAsync(new(root), cancel);
                await PauseImage.RepairAsync(_client, logger, cancel);
            }
        }
        catch (Exception e) when (e is RuntimeException { IsOutage: false } or IOException or UnauthorizedAccessException)
        {
            // Pods whose images are whole must still run.
            logger.LogError("Failed to check containerd's images for damage: {Error}", e.Message);
        }
        await PauseImage.EnsureAsync(connection, cancel);
    }

    private static async Task<List<T>> AllAsync<T>(AsyncServerStreamingCall<T> call, CancellationToken cancel)
    {
        using (call)
            return await call.ResponseStream.ReadAllAsync(cancel).ToListAsync(cancel).AsTask().Answer(cancel);
    }

    private async Task RemoveDamagedBlobsAsync(string root, CancellationToken cancel)
    {
        var blobs = Path.Combine(root, ContentFolder, "blobs");
        if (!Directory.Exists(blobs))
            return; // It is new, or a plugin keeps them elsewhere.
        foreach (var blob in await BlobsAsync(cancel))
        {
            var file = new FileInfo(Path.Combine(blobs, blob.Digest.Replace(':', '/')));
            if (file.Exists && file.Length == blob.Size)
                continue;
            logger.LogError("Removing a damaged blob; its image has to be pulled or loaded again {File}", file.FullName);
            if (file.Exists)
                file.Delete();
            await _client.Content.DeleteAsync(new() { Digest = blob.Digest }, cancellationToken: cancel).Answer(cancel);
        }
    }

    private async Task RemoveUnsyncedLayersAsync(PullJournal journal, CancellationToken cancel)
    {
        if (journal.Interrupted() is not [_, ..] pulls)
            return;
        var snapshotter = await _client.SnapshotterAsync(cancel);
        var since = pulls.Min(pull => pull.Start);
        var all = await AllAsync(_client.Snapshots.List(new() { Snapshotter = snapshotter }, cancellationToken: cancel), cancel);
        // The newest first, since a snapshot with children cannot be removed.
        var suspects = all.SelectMany(part => part.Info)
            .Where(snapshot => IsLayer(snapshot) && snapshot.CreatedAt.Seconds >= since)
            .OrderByDescending(snapshot => (snapshot.CreatedAt.Seconds, snapshot.CreatedAt.Nanos));
        foreach (var layer in suspects)
        {
            try
            {
                await _client
                    .Snapshots.RemoveAsync(new() { Snapshotter = snapshotter, Key = layer.Name }, cancellationToken: cancel)
                    .Answer(cancel);
                logger.LogWarning("Removed a layer of a pull that was interrupted {Snapshot}", layer.Name);
            }
            catch (RuntimeException e) when (e.InnerException is RpcException { StatusCode: StatusCode.FailedPrecondition } || e.IsNotFound)
            {
                // It is gone; or a container has it, so it came with another pull, which was synced.
            }
        }
        await RemoveIncompleteImagesAsync(new(_client, snapshotter), cancel);
        pulls.ForEach(pull => File.Delete(pull.File));

        static bool IsLayer(Wire.SnapshotInfo snapshot) =>
            snapshot.Kind == Wire.SnapshotInfo.Types.Kind.Committed || snapshot.Name.StartsWith("extract-", StringComparison.Ordinal);
    }

    /// <summary>With <c>discard_unpacked_layers</c> a layer has no blob to be unpacked from, and a listed image is never pulled.</summary>
    private async Task RemoveIncompleteImagesAsync(Unpacker snapshots, CancellationToken cancel)
    {
        var images = new CriImageService(connection);
        var blobs = (await BlobsAsync(cancel)).Select(blob => blob.Digest).ToHashSet();
        foreach (var id in (await images.ListAsync(cancel)).Select(image => image.Id))
        {
            try
            {
                if (await CanUnpackAsync(id))
                    continue;
                logger.LogError("Removing an image that has lost a layer; it has to be pulled or loaded again {Image}", id);
                await images.RemoveAsync(id, cancel);
            }
            catch (RuntimeException e) when (!e.IsOutage)
            {
                logger.LogError("Failed to check image {Image} for lost layers: {Error}", id, e.Message);
            }
        }

        async Task<bool> CanUnpackAsync(string id)
        {
            var chain = "";
            foreach (var layer in await new ContentStore(_client).LayersOfAsync(id, cancel))
            {
                chain = layer.On(chain);
                if (!blobs.Contains(layer.Blob.Digest ?? "") && !await snapshots.ExistsAsync(chain, cancel))
                    return false;
            }
            return true;
        }
    }

    private async Task<IEnumerable<(string Digest, long Size)>> BlobsAsync(CancellationToken cancel) =>
        (await AllAsync(_client.Content.List(new(), cancellationToken: cancel), cancel)).SelectMany(
            part => part.Info,
            (_, blob) => (blob.Digest, blob.Size)
        );
}
