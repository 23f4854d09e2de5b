using System.Text.Json;
using Ballast.ApiMachinery.Serialization;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Runtimes.Cri;
using Google.Protobuf;
using Grpc.Core;
using Wire = ContainerdWire;

namespace Ballast.Kubelet.Containerd;

/// <summary>containerd's blobs: manifests, configurations and layers, each under its digest.</summary>
internal sealed class ContentStore(ContainerdClient client)
{
    private const int ChunkSize = 1 << 20;

    /// <summary>Stores a blob, unless it is there.</summary>
    /// <param name="content">Stands at the blob's first byte.</param>
    public async Task WriteAsync(string digest, long size, Stream content, CancellationToken cancel)
    {
        try
        {
            await UploadAsync(digest, size, content, cancel).Answer(cancel);
        }
        catch (RuntimeException e) when (e.IsAlreadyThere)
        {
            // The attempt has added it to the lease.
        }
    }

    /// <summary>Adds labels. containerd's garbage collector follows those that begin with <c>containerd.io/gc.ref.</c>.</summary>
    public Task LabelAsync(string digest, Dictionary<string, string> labels, CancellationToken cancel)
    {
        var request = new Wire.UpdateContentRequest
        {
            Info = new() { Digest = digest, Labels = { labels } },
            UpdateMask = new() { Paths = { labels.Keys.Select(key => "labels." + key) } },
        };
        return client.Content.UpdateAsync(request, cancellationToken: cancel).Answer(cancel);
    }

    /// <returns>Null if there is no such blob.</returns>
    public async Task<T?> FindAsync<T>(string digest, CancellationToken cancel)
        where T : class
    {
        try
        {
            return JsonCodec.Web.Deserialize<T>(await DownloadAsync(digest, cancel).Answer(cancel));
        }
        catch (RuntimeException e) when (e.IsNotFound)
        {
            return null;
        }
        catch (JsonException e)
        {
            throw new RuntimeException($"{digest} is malformed: {e.Message}", e);
        }
    }

    /// <param name="id">The digest of the image's configuration.</param>
    public async Task<IEnumerable<Layer>> LayersOfAsync(string id, CancellationToken cancel)
    {
        var record = await client.Images.GetAsync(new() { Name = id }, cancellationToken: cancel).Answer(cancel);
        var manifest = await FindManifestAsync(record.Image.Target.Digest, id, cancel);
        var diffIds = (await FindAsync<OciConfiguration>(id, cancel))?.Rootfs?.DiffIds?.OfType<string>().ToArray();
        return manifest?.Layers?.OfType<OciDescriptor>().ToArray() is { } blobs && blobs.Length == diffIds?.Length
            ? blobs.Zip(diffIds, (blob, diffId) => new Layer(blob, diffId))
            : throw new RuntimeException($"the manifest of image {id} does not match its configuration");
    }

    /// <summary>Of an index's manifests, the one that containerd has chosen is that with the image's id.</summary>
    private async Task<OciManifest?> FindManifestAsync(string digest, string id, CancellationToken cancel)
    {
        var manifest = await FindAsync<OciManifest>(digest, cancel);
        foreach (var inner in (manifest?.Manifests ?? []).Select(entry => entry?.Digest).OfType<string>())
        {
            if (await FindManifestAsync(inner, id, cancel) is { } found)
                return found;
        }
        return manifest?.Config?.Digest == id ? manifest : null;
    }

    private async Task<byte[]> DownloadAsync(string digest, CancellationToken cancel)
    {
        using var call = client.Content.Read(new() { Digest = digest }, cancellationToken: cancel);
        using var content = new MemoryStream();
        await foreach (var chunk in call.ResponseStream.ReadAllAsync(cancel))
            chunk.Data.WriteTo(content);
        return content.ToArray();
    }

    private async Task<long> UploadAsync(string digest, long size, Stream content, CancellationToken cancel)
    {
        using var call = client.Content.Write(cancellationToken: cancel);
        // An upload locks its name, and two may load the same image at once.
        var name = $"ballast-{Guid.NewGuid():N}";
        await SendAsync(
            new()
            {
                Action = Wire.WriteAction.Stat,
                Ref = name,
                Total = size,
                Expected = digest,
            }
        );
        var buffer = new byte[Math.Min(size, ChunkSize)];
        for (long offset = 0; offset < size; offset += buffer.Length)
        {
            var chunk = buffer.AsMemory(0, (int)Math.Min(buffer.Length, size - offset));
            await content.ReadExactlyAsync(chunk, cancel);
            await SendAsync(
                new()
                {
                    Action = Wire.WriteAction.Write,
                    Offset = offset,
                    Data = UnsafeByteOperations.UnsafeWrap(chunk),
                }
            );
        }
        await SendAsync(
            new()
            {
                Action = Wire.WriteAction.Commit,
                Offset = size,
                Total = size,
                Expected = digest,
            }
        );
        return size;

        // Each request has an answer, and a refusal comes in its place.
        async Task SendAsync(Wire.WriteContentRequest request)
        {
            await call.RequestStream.WriteAsync(request, cancel);
            if (!await call.ResponseStream.MoveNext(cancel))
                throw new RuntimeException($"containerd ended the upload of {digest} without a reason");
        }
    }
}
