using Ballast.ComponentBase.Commands;
using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Runtimes.Cri;

namespace Ballast.Kubelet.Containerd;

/// <summary>
/// The images of one containerd, by its own client <c>ctr</c>: CRI can pull images, but not load them from a file.
/// </summary>
/// <param name="socket">The path of containerd's socket.</param>
public sealed class ContainerdImages(string socket)
{
    private const string LoadedLabel = "ballast.dev/loaded";

    /// <summary>ctr's error messages for an image that has its name, but cannot be used.</summary>
    private static readonly string[] NotUnpacked = ["failed to extract layer", "wrong diff id", "mismatched image rootfs"];

    private static readonly string[] BadLayer = ["archive/tar", "unexpected EOF", "gzip:", "wrong diff id", "mismatched image rootfs"];

    private static readonly string[] BadManifest = ["json:", "invalid character", "unmarshal"];

    private static readonly string[] NoPlatform = ["no match for platform", "does not match", "might be filtered out"];

    private static string ForAnotherMachine => $"it has no image for this machine ({Nodes.Machine.Architecture})";

    /// <summary>Loads an archive in the OCI layout, or as <c>docker save</c> writes it.</summary>
    /// <returns>The names of the images in it.</returns>
    /// <exception cref="UsageException">
    /// It is not a valid archive, has no image for this machine, or containerd does not answer.
    /// </exception>
    public async Task<IReadOnlyList<string>> LoadAsync(string path, CancellationToken cancel)
    {
        using var archive = await ArchiveFile.OpenAsync(path, cancel);
        return await LoadAsync(archive, cancel);
    }

    /// <inheritdoc cref="LoadAsync(string, CancellationToken)"/>
    public async Task<IReadOnlyList<string>> LoadAsync(ArchiveFile archive, CancellationToken cancel)
    {
        var failure = $"cannot load {archive.Name}";
        var output = await ImportAsync(failure, archive, cancel);
        string[] names =
        [
            .. output.Where(line => line.StartsWith("unpacking ", StringComparison.Ordinal)).Select(line => line.Split(' ')[1]),
        ];
        if (names.Length == 0)
            throw new UsageException($"{failure}: its image has no name; save it by its tag, as in `docker save app:1`");
        foreach (var name in names)
        {
            // ctr checks the platform only if the archive's index names one.
            var table = await RunAsync(failure, ["images", "list", $"name==\"{name}\""], cancel);
            if (!table.Any(row => row.Contains($"linux/{Nodes.Machine.Architecture}", StringComparison.Ordinal)))
            {
                await RemoveAsync(name, cancel);
                throw new UsageException($"{failure}: {ForAnotherMachine}");
            }
            // Exempt it from garbage collection, since it cannot be pulled again.
            await RunAsync(failure, ["images", "label", name, LoadedLabel + "=true"], cancel);
        }
        return names;
    }

    public async Task<IReadOnlyList<string>> ListAsync(CancellationToken cancel) =>
        [
            .. (await RunAsync("cannot list images", ["images", "list", "--quiet"], cancel)).Where(name =>
                !name.StartsWith("sha256:", StringComparison.Ordinal)
            ),
        ];

    /// <summary>The names of the images that came from an archive.</summary>
    internal Task<string[]> ListLoadedAsync(CancellationToken cancel) =>
        new Ctr(socket).RunAsync(["images", "list", "--quiet", $"labels.\"{LoadedLabel}\"==true"], cancel);

    /// <returns>The image's full name; nothing if it was not present.</returns>
    /// <exception cref="UsageException">Pods require it, or containerd does not answer.</exception>
    public async Task<IReadOnlyList<string>> RemoveAsync(string image, CancellationToken cancel)
    {
        image = ImageName.Qualify(image);
        if (image == PauseImage.Reference)
            throw new UsageException($"{image} cannot be removed: every pod needs it");
        if (!(await ListAsync(cancel)).Contains(image))
            return [];
        using var connection = new CriConnection(socket);
        try
        {
            // Removing the last tag also removes containerd's own references, and so the layers.
            var found = await connection
                .Images.ImageStatusAsync(new() { Image = new() { Image = image } }, cancellationToken: cancel)
                .Answer(cancel);
            string[] names = found.Image is { } known && known.RepoTags.All(tag => tag == image) ? [known.Id, .. known.RepoDigests] : [];
            await new Ctr(socket).RunAsync(["images", "remove", "--sync", .. names.Union([image])], cancel);
            return [image];
        }
        catch (RuntimeException e)
        {
            throw new UsageException($"cannot remove {image}: {Explain(e.Message)}");
        }
    }

    private static bool Says(string reason, string[] signs) => signs.Any(sign => reason.Contains(sign, StringComparison.Ordinal));

    private async Task<string[]> ImportAsync(string failure, ArchiveFile archive, CancellationToken cancel)
    {
        try
        {
            return await new Ctr(socket).RunAsync(["images", "import", archive.Location], cancel);
        }
        catch (RuntimeException e) when (Says(e.Message, NotUnpacked))
        {
            foreach (var name in archive.Images)
                await RemoveAsync(name, cancel);
            // Otherwise it is the node's fault: a full disk, for example.
            var reason = Says(e.Message, BadLayer) ? ArchiveCheck.Damaged("a layer cannot be unpacked") : e.Message;
            throw new UsageException($"{failure}: {reason}");
        }
        catch (RuntimeException e)
        {
            var reason = Says(e.Message, BadManifest) ? ArchiveCheck.Damaged("a manifest is malformed") : Explain(e.Message);
            throw new UsageException($"{failure}: {reason}");
        }
    }

    private async Task<string[]> RunAsync(string failure, string[] arguments, CancellationToken cancel)
    {
        try
        {
            return await new Ctr(socket).RunAsync(arguments, cancel);
        }
        catch (RuntimeException e)
        {
            throw new UsageException($"{failure}: {Explain(e.Message)}");
        }
    }

    private string Explain(string reason) =>
        Says(reason, NoPlatform) ? ForAnotherMachine
        : reason.Contains("connection error", StringComparison.Ordinal) || reason.Contains("failed to dial", StringComparison.Ordinal)
            ? $"containerd does not answer at {socket}"
        : reason;
}
