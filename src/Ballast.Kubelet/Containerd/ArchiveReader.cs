using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Ballast.ApiMachinery.Serialization;
using Ballast.Kubelet.Nodes;

namespace Ballast.Kubelet.Containerd;

/// <summary>Finds an archive's images for this machine, and checks them against their checksums before any node gets them.</summary>
internal sealed class ArchiveReader
{
    private const string NoArchive = "it is not a complete image archive (tar or tar.gz); create one with `docker save app:1 -o app.tar`";
    private const string Docker = "application/vnd.docker.";
    private const int LargestDocument = 16 << 20;

    private static readonly JsonCodec Json = new(
        new(JsonSerializerDefaults.Web) { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull }
    );

    private readonly Dictionary<string, TarEntry> _files = [];
    private readonly Dictionary<(TarEntry File, bool Unzipped), string?> _digests = [];

    /// <summary>Each name in the archive; without an image if that is for another machine.</summary>
    private readonly Dictionary<string, ArchivedImage?> _images = [];

    private ArchiveReader() { }

    public static string Damaged(string how) => $"it is damaged ({how}); save the image again";

    /// <param name="archive">A plain tar file that can seek.</param>
    /// <exception cref="InvalidDataException">The message says what is wrong with it.</exception>
    public static async Task<IReadOnlyList<ArchivedImage>> ReadAsync(Stream archive, CancellationToken cancel) =>
        await ReadAllAsync(archive, cancel) is var images && images.ContainsValue(null)
            ? throw new InvalidDataException($"it has no image for this machine ({Machine.Architecture})")
            : [.. images.Values.OfType<ArchivedImage>()];

    /// <summary>The names of its images, whichever processor they are for.</summary>
    /// <inheritdoc cref="ReadAsync"/>
    public static async Task<IReadOnlyList<string>> NamesAsync(Stream archive, CancellationToken cancel) =>
        [.. (await ReadAllAsync(archive, cancel)).Keys];

    private static async Task<Dictionary<string, ArchivedImage?>> ReadAllAsync(Stream archive, CancellationToken cancel)
    {
        var reader = new ArchiveReader();
        await using var tar = new TarReader(archive, leaveOpen: true);
        try
        {
            while (await tar.GetNextEntryAsync(copyData: false, cancel) is { } entry)
                reader._files[Normal(entry.Name)] = entry;
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            throw new InvalidDataException(NoArchive, e); // The reader has many ways to say that.
        }
        // In containerd's order: Docker writes both.
        if (reader._files.ContainsKey("oci-layout"))
            await reader.ReadOciAsync("index.json", cancel);
        else if (reader._files.ContainsKey("manifest.json"))
            await reader.ReadDockerAsync("manifest.json", cancel);
        else
            throw new InvalidDataException(NoArchive);
        return reader._images.Count > 0
            ? reader._images
            : throw new InvalidDataException("its image has no name; save it by its tag, as in `docker save app:1`");
    }

    private static string Normal(string name) => Path.GetFullPath(name.Replace('\0', ' '), "/")[1..];

    private static InvalidDataException Malformed(string file) => new(Damaged($"{file} is malformed"));

    private static InvalidDataException Changed(string file) => new(Damaged($"{file} does not match its checksum"));

    private static string FileOf(OciDescriptor? blob, string namedIn) =>
        blob?.Digest is { } digest ? "blobs/" + digest.Replace(':', '/') : throw Malformed(namedIn);

    /// <summary>OCI's own annotation is often just a tag, which names nothing.</summary>
    private static string? NameOf(OciDescriptor entry) =>
        entry.Annotations?.GetValueOrDefault("io.containerd.image.name") is { Length: > 0 } name ? name
        : entry.Annotations?.GetValueOrDefault("org.opencontainers.image.ref.name") is { } other && other.AsSpan().ContainsAny("/:@")
            ? other
        : null;

    private static string[] DiffIds(OciConfiguration config, int layers, string file) =>
        config.Rootfs?.DiffIds?.OfType<string>().ToArray() is { } ids && ids.Length == layers ? ids : throw Malformed(file);

    private void Add(string name, ArchivedImage? image)
    {
        name = ImageName.Qualify(name);
        _images[name] = image is null ? _images.GetValueOrDefault(name) : image with { Name = name };
    }

    private async Task ReadOciAsync(string file, CancellationToken cancel)
    {
        foreach (var entry in (await ParseAsync<OciManifest>(file, cancel)).Manifests ?? throw Malformed(file))
        {
            var image = await FindOursAsync(entry, file, cancel);
            if (NameOf(entry!) is { } name)
                Add(name, image);
        }
    }

    /// <returns>Null if it is for another machine.</returns>
    private async Task<ArchivedImage?> FindOursAsync(OciDescriptor? entry, string namedIn, CancellationToken cancel)
    {
        var file = FileOf(entry, namedIn);
        if (entry!.Platform?.IsOurs() == false)
            return null;
        var blob = await VerifyAsync(entry, namedIn, cancel);
        var manifest = await ParseAsync<OciManifest>(file, cancel);
        if (manifest.Manifests is null)
            return await ReadImageAsync(entry, blob, manifest, file, cancel);
        // An index lists all platforms, and an archive usually has only one.
        List<ArchivedImage> ours = [];
        foreach (var inner in manifest.Manifests.Where(inner => _files.ContainsKey(FileOf(inner, file))))
        {
            if (await FindOursAsync(inner, file, cancel) is { } image)
                ours.Add(image);
        }
        blob = blob with { References = [.. ours.Select(image => image.Target.Digest!)] };
        return ours is [var first, ..] ? first with { Target = entry, Blobs = [.. ours.SelectMany(image => image.Blobs), blob] } : null;
    }

    private async Task<ArchivedImage?> ReadImageAsync(
        OciDescriptor entry,
        ArchivedBlob blob,
        OciManifest manifest,
        string file,
        CancellationToken cancel
    )
    {
        var layers = manifest.Layers ?? [];
        List<ArchivedBlob> parts = [];
        foreach (var part in layers.Prepend(manifest.Config))
            parts.Add(await VerifyAsync(part, file, cancel));
        var configFile = FileOf(manifest.Config, file);
        var config = await ParseAsync<OciConfiguration>(configFile, cancel);
        if (!(entry.Platform ?? config).IsOurs())
            return null;
        return new(
            "",
            entry,
            parts[0].Digest,
            [.. layers.Zip(DiffIds(config, layers.Length, configFile), (layer, id) => new Layer(layer!, id))],
            [.. parts, blob with { References = [.. parts.Select(part => part.Digest)] }]
        );
    }

    private async Task ReadDockerAsync(string file, CancellationToken cancel)
    {
        foreach (var entry in await ParseAsync<DockerImage?[]>(file, cancel))
        {
            if (entry is not { Config: { } config, Layers: var layers })
                throw Malformed(file);
            var image = await ConvertAsync(config, [.. (layers ?? []).Select(layer => layer ?? throw Malformed(file))], cancel);
            foreach (var name in (entry.RepoTags ?? []).OfType<string>())
                Add(name, image);
        }
    }

    /// <summary>Docker's older format has no manifests, and checksums only of the unpacked layers, in the image's configuration.</summary>
    private async Task<ArchivedImage?> ConvertAsync(string configFile, string[] layerFiles, CancellationToken cancel)
    {
        var config = await ParseAsync<OciConfiguration>(configFile, cancel);
        List<ArchivedBlob> parts = [await BlobAsync(configFile, cancel)];
        List<Layer> layers = [];
        foreach (var (file, id) in layerFiles.Zip(DiffIds(config, layerFiles.Length, configFile)))
        {
            var content = Open(Find(file));
            var magic = (content.ReadByte(), content.ReadByte());
            var isGzip = magic == (0x1f, 0x8b);
            var isZstd = magic == (0x28, 0xb5);
            // Only containerd can unpack zstd.
            if (!isZstd && await DigestAsync(Find(file), isGzip, cancel) != id)
                throw Changed(file);
            parts.Add(await BlobAsync(file, cancel));
            // Under Docker's types, containerd finds out the compression itself.
            layers.Add(new(Describe(parts[^1], isGzip || isZstd ? "image.rootfs.diff.tar.gzip" : "image.rootfs.diff.tar"), id));
        }
        const string ManifestType = "distribution.manifest.v2+json";
        var manifest = Json.SerializeToUtf8Bytes(
            new JsonObject
            {
                ["schemaVersion"] = 2,
                ["mediaType"] = Docker + ManifestType,
                ["config"] = Json.SerializeToNode(Describe(parts[0], "container.image.v1+json")),
                ["layers"] = new JsonArray([.. layers.Select(layer => Json.SerializeToNode(layer.Blob))]),
            }
        );
        var made = new ArchivedBlob(OciDescriptor.DigestOf(SHA256.HashData(manifest)), manifest.Length, 0)
        {
            Made = manifest,
            References = [.. parts.Select(part => part.Digest)],
        };
        return config.IsOurs() ? new("", Describe(made, ManifestType), parts[0].Digest, [.. layers], [.. parts, made]) : null;

        static OciDescriptor Describe(ArchivedBlob blob, string type) => new(Docker + type, blob.Digest, blob.Size);
    }

    private async Task<ArchivedBlob> VerifyAsync(OciDescriptor? expected, string namedIn, CancellationToken cancel)
    {
        var file = FileOf(expected, namedIn);
        var blob = await BlobAsync(file, cancel);
        return blob.Digest == expected!.Digest ? blob : throw Changed(file);
    }

    private async Task<ArchivedBlob> BlobAsync(string file, CancellationToken cancel)
    {
        var entry = Find(file);
        return new(await DigestAsync(entry, unzip: false, cancel) ?? throw Changed(file), entry.Length, entry.DataOffset);
    }

    /// <returns>Null if its compressed data is damaged, or the archive ends in it.</returns>
    private async Task<string?> DigestAsync(TarEntry file, bool unzip, CancellationToken cancel)
    {
        if (_digests.TryGetValue((file, unzip), out var known))
            return known;
        await using var gzip = unzip ? new GZipStream(Open(file), CompressionMode.Decompress, leaveOpen: true) : null;
        try
        {
            return _digests[(file, unzip)] = OciDescriptor.DigestOf(await SHA256.HashDataAsync(gzip ?? Open(file), cancel));
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException)
        {
            return null;
        }
    }

    private async Task<T> ParseAsync<T>(string file, CancellationToken cancel)
    {
        try
        {
            return
                Open(Find(file)) is { Length: <= LargestDocument } content
                && await JsonSerializer.DeserializeAsync(content, Json.TypeInfo<T>(), cancel) is { } document
                ? document
                : throw Malformed(file);
        }
        catch (Exception e) when (e is JsonException or EndOfStreamException)
        {
            throw Malformed(file);
        }
    }

    private TarEntry Find(string file)
    {
        var entry = _files.GetValueOrDefault(Normal(file));
        if (entry is { EntryType: TarEntryType.SymbolicLink })
            entry = _files.GetValueOrDefault(Normal(Path.Combine(Path.GetDirectoryName(file) ?? "", entry.LinkName)));
        return entry ?? throw new InvalidDataException(Damaged($"{file} is missing"));
    }

    /// <summary>The file's content from its start. It belongs to the tar reader.</summary>
    private static Stream Open(TarEntry file)
    {
        var content = file.DataStream ?? Stream.Null;
        content.Position = 0;
        return content;
    }

    internal sealed record DockerImage(string? Config, string?[]? RepoTags, string?[]? Layers);
}
