using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text.Json;
using Ballast.Kubelet.Nodes;

namespace Ballast.Kubelet.Containerd;

/// <summary>
/// Checks an archive's images for this machine against their checksums. containerd does that too late: it has given the image its name
/// by then, and it does not look at a layer that it believes it has.
/// </summary>
internal sealed class ArchiveCheck
{
    private const string NoArchive = "it is not a complete image archive (tar or tar.gz); create one with `docker save app:1 -o app.tar`";

    private const int LargestDocument = 16 << 20;

    private readonly Dictionary<string, TarEntry> _files = [];
    private readonly HashSet<(string File, string? Digest)> _checked = [];
    private readonly List<string> _names = [];

    private ArchiveCheck() { }

    public static string Damaged(string how) => $"it is damaged ({how}); save the image again";

    /// <param name="archive">A plain tar file that can seek.</param>
    /// <param name="cancel">Cancels the operation.</param>
    /// <returns>The whole names of its images.</returns>
    /// <exception cref="InvalidDataException">The message says what is wrong with it.</exception>
    public static async Task<IReadOnlyList<string>> RunAsync(Stream archive, CancellationToken cancel)
    {
        var check = new ArchiveCheck();
        await using var tar = new TarReader(archive, leaveOpen: true);
        try
        {
            while (await tar.GetNextEntryAsync(copyData: false, cancel) is { } entry)
                check._files[Normal(entry.Name)] = entry;
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            throw new InvalidDataException(NoArchive, e); // The reader has many ways to say that.
        }
        // In containerd's order: Docker writes both.
        if (check._files.ContainsKey("oci-layout"))
            await check.IndexAsync("index.json", isOutermost: true, cancel);
        else if (check._files.ContainsKey("manifest.json"))
            await check.DockerAsync("manifest.json", cancel);
        else
            throw new InvalidDataException(NoArchive);
        return check._names;
    }

    private static string Normal(string name) => Path.GetFullPath(name.Replace('\0', ' '), "/")[1..];

    private static InvalidDataException Malformed(string file) => new(Damaged($"{file} is malformed"));

    private static string FileOf(Descriptor? blob, string namedIn) =>
        blob?.Digest is { } digest ? "blobs/" + digest.Replace(':', '/') : throw Malformed(namedIn);

    private async Task DockerAsync(string file, CancellationToken cancel)
    {
        foreach (var image in await ReadAsync<DockerImage?[]>(file, cancel))
        {
            if (image is not { Config: { } config, Layers: var layers })
                throw Malformed(file);
            _names.AddRange((image.RepoTags ?? []).OfType<string>().Select(ImageName.Qualify));
            await LayersAsync(config, [.. (layers ?? []).Select(layer => layer ?? throw Malformed(file))], cancel);
        }
    }

    private async Task IndexAsync(string file, bool isOutermost, CancellationToken cancel)
    {
        foreach (var entry in (await ReadAsync<Manifest>(file, cancel)).Manifests ?? throw Malformed(file))
        {
            var inner = FileOf(entry, file);
            if (isOutermost && entry!.Annotations?.GetValueOrDefault("io.containerd.image.name") is { } name)
                _names.Add(name);
            // An index lists all platforms, and an archive usually has only one.
            if (entry!.Platform is { IsOurs: false } || (!isOutermost && !_files.ContainsKey(inner)))
                continue;
            if (!await VerifyAsync(inner, entry.Digest, unpack: false, cancel))
                continue;
            var manifest = await ReadAsync<Manifest>(inner, cancel);
            if (manifest.Manifests is not null)
                await IndexAsync(inner, isOutermost: false, cancel);
            else
                await ImageAsync(inner, manifest, cancel);
        }
    }

    private async Task ImageAsync(string file, Manifest manifest, CancellationToken cancel)
    {
        var layers = manifest.Layers ?? [];
        foreach (var blob in layers.Prepend(manifest.Config))
            await VerifyAsync(FileOf(blob, file), blob!.Digest, unpack: false, cancel);
    }

    /// <summary>Docker's older format has checksums only of the unpacked layers, in the image's configuration.</summary>
    private async Task LayersAsync(string config, string[] layers, CancellationToken cancel)
    {
        if (
            (await ReadAsync<Configuration>(config, cancel)).Rootfs?.GetValueOrDefault("diff_ids")
            is not { ValueKind: JsonValueKind.Array } ids
        )
            throw Malformed(config);
        if (ids.GetArrayLength() != layers.Length)
            throw Malformed(config);
        foreach (var (layer, id) in layers.Zip(ids.EnumerateArray()))
            await VerifyAsync(layer, id.ToString(), unpack: true, cancel);
    }

    /// <returns>False if it has been checked before.</returns>
    private async Task<bool> VerifyAsync(string file, string? digest, bool unpack, CancellationToken cancel)
    {
        if (!_checked.Add((file, digest)))
            return false;
        var content = Open(file);
        var magic = unpack ? (content.ReadByte(), content.ReadByte()) : default;
        if (magic == (0x28, 0xb5))
            return true; // Only containerd can unpack zstd.
        await using var gzip = magic == (0x1f, 0x8b) ? new GZipStream(Open(file), CompressionMode.Decompress, leaveOpen: true) : null;
        try
        {
            if (digest == "sha256:" + Convert.ToHexStringLower(await SHA256.HashDataAsync(gzip ?? Open(file), cancel)))
                return true;
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException)
        {
            // Its compressed data is damaged, or the archive ends in it.
        }
        throw new InvalidDataException(Damaged($"{file} does not match its checksum"));
    }

    private async Task<T> ReadAsync<T>(string file, CancellationToken cancel)
    {
        try
        {
            return
                Open(file) is { Length: <= LargestDocument } content
                && await JsonSerializer.DeserializeAsync<T>(content, JsonSerializerOptions.Web, cancel) is { } document
                ? document
                : throw Malformed(file);
        }
        catch (Exception e) when (e is JsonException or EndOfStreamException)
        {
            throw Malformed(file);
        }
    }

    /// <summary>The file's content from its start. It belongs to the reader.</summary>
    private Stream Open(string file)
    {
        var entry = _files.GetValueOrDefault(Normal(file));
        if (entry is { EntryType: TarEntryType.SymbolicLink })
            entry = _files.GetValueOrDefault(Normal(Path.Combine(Path.GetDirectoryName(file) ?? "", entry.LinkName)));
        var content = (entry ?? throw new InvalidDataException(Damaged($"{file} is missing"))).DataStream ?? Stream.Null;
        content.Position = 0;
        return content;
    }

    private sealed record DockerImage(string? Config, string?[]? RepoTags, string?[]? Layers);

    private sealed record Configuration(Dictionary<string, JsonElement>? Rootfs);

    /// <summary>An index, or the manifest of one image.</summary>
    private sealed record Manifest(Descriptor?[]? Manifests, Descriptor? Config, Descriptor?[]? Layers);

    private sealed record Descriptor(string? Digest, long Size, Platform? Platform, Dictionary<string, string?>? Annotations);

    private sealed record Platform(string? Os, string? Architecture)
    {
        public bool IsOurs => Os == "linux" && Architecture == Machine.Architecture;
    }
}
