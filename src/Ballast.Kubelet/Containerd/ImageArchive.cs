using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Serialization;

namespace Ballast.Kubelet.Containerd;

/// <summary>An image's default startup settings.</summary>
/// <param name="Architecture">As Go calls it: <c>amd64</c>.</param>
internal sealed record ImageSettings(string Architecture, IReadOnlyList<string> Entrypoint, IReadOnlyList<string> Environment);

/// <summary>Writes images of one layer as archives in the OCI layout, which every runtime can load.</summary>
internal static class ImageArchive
{
    private const string ManifestType = "application/vnd.oci.image.manifest.v1+json";
    private const string ConfigType = "application/vnd.oci.image.config.v1+json";
    private const string LayerType = "application/vnd.oci.image.layer.v1.tar+gzip";

    /// <param name="reference">The image's whole name: <c>localhost/app:1</c>.</param>
    /// <param name="files">The image's content. The same content makes the same image.</param>
    public static async Task WriteAsync(
        Stream output,
        string reference,
        ImageSettings settings,
        IEnumerable<TarEntry> files,
        CancellationToken cancel
    )
    {
        var content = await PackAsync(files, cancel);
        var layer = await CompressAsync(content, cancel);
        var config = Json(
            new JsonObject
            {
                ["architecture"] = settings.Architecture,
                ["os"] = "linux",
                ["config"] = new JsonObject { ["Entrypoint"] = Strings(settings.Entrypoint), ["Env"] = Strings(settings.Environment) },
                ["rootfs"] = new JsonObject { ["type"] = "layers", ["diff_ids"] = Strings([Digest(content)]) },
            }
        );
        var manifest = Json(
            new JsonObject
            {
                ["schemaVersion"] = 2,
                ["mediaType"] = ManifestType,
                ["config"] = Descriptor(ConfigType, config),
                ["layers"] = new JsonArray(Descriptor(LayerType, layer)),
            }
        );
        var described = Descriptor(ManifestType, manifest);
        described["annotations"] = new JsonObject { ["io.containerd.image.name"] = reference };
        var index = Json(new JsonObject { ["schemaVersion"] = 2, ["manifests"] = new JsonArray(described) });

        await using var archive = new TarWriter(output, TarEntryFormat.Ustar, leaveOpen: true);
        await AddAsync("oci-layout", """{"imageLayoutVersion": "1.0.0"}"""u8.ToArray());
        foreach (var blob in new[] { layer, config, manifest })
            await AddAsync("blobs/sha256/" + Digest(blob)["sha256:".Length..], blob);
        await AddAsync("index.json", index);

        Task AddAsync(string path, byte[] bytes) => archive.WriteEntryAsync(File(path, bytes), cancel);
    }

    /// <summary>A file of an image, readable by everyone.</summary>
    public static TarEntry File(string path, byte[] content, bool executable = false) =>
        new UstarTarEntry(TarEntryType.RegularFile, path)
        {
            DataStream = new MemoryStream(content),
            Mode = (UnixFileMode)(executable ? 0b111_101_101 : 0b110_100_100),
            ModificationTime = DateTimeOffset.UnixEpoch,
        };

    private static async Task<byte[]> PackAsync(IEnumerable<TarEntry> files, CancellationToken cancel)
    {
        using var packed = new MemoryStream();
        await using (var layer = new TarWriter(packed, TarEntryFormat.Ustar, leaveOpen: true))
        {
            foreach (var file in files)
                await layer.WriteEntryAsync(file, cancel);
        }
        return packed.ToArray();
    }

    private static async Task<byte[]> CompressAsync(byte[] content, CancellationToken cancel)
    {
        using var compressed = new MemoryStream();
        await using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest, leaveOpen: true))
            await gzip.WriteAsync(content, cancel);
        return compressed.ToArray();
    }

    private static JsonObject Descriptor(string type, byte[] blob) =>
        new()
        {
            ["mediaType"] = type,
            ["digest"] = Digest(blob),
            ["size"] = blob.Length,
        };

    private static JsonArray Strings(IEnumerable<string> values) => [.. values.Select(v => (JsonNode)v)];

    private static byte[] Json(JsonObject value) => JsonCodec.Default.SerializeToUtf8Bytes(value);

    private static string Digest(byte[] bytes) => "sha256:" + Convert.ToHexStringLower(SHA256.HashData(bytes));
}
