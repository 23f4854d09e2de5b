using Ballast.ComponentBase.Waiting;
using Ballast.Kubelet.Containerd;
using Wire = global::Cri.V1;

namespace Ballast.Kubelet.Runtimes.Cri;

internal delegate Task ImagePull(string reference, RegistryCredentials? credentials, CancellationToken cancel);

/// <param name="pull">Pulls in the runtime's place; null where that can reach registries itself.</param>
internal sealed class CriImageService(CriConnection connection, ImagePull? pull = null) : IImageService
{
    public async Task<Image?> FindAsync(string reference, CancellationToken cancel)
    {
        var answer = await connection
            .Images.ImageStatusAsync(new() { Image = new() { Image = reference } }, cancellationToken: cancel)
            .Answer(cancel);
        if (answer.Image is not { } image)
            return null;
        // An image that names no user runs as root.
        var user = image.Uid?.Value ?? (image.Username.Length == 0 ? 0 : null);
        return new Image(image.Id, (long)image.Size, user, image.Username);
    }

    public async Task<IReadOnlyList<StoredImage>> ListAsync(CancellationToken cancel) =>
        [.. (await connection.Images.ListImagesAsync(new(), cancellationToken: cancel).Answer(cancel)).Images.Select(Stored)];

    public async Task<IReadOnlyList<StoredImage>> ListReplaceableAsync(CancellationToken cancel)
    {
        var all = await connection.Images.ListImagesAsync(new(), cancellationToken: cancel).Answer(cancel);
        var loaded = await LoadedAsync(cancel);
        return [.. all.Images.Where(i => !i.Pinned && !i.RepoTags.Intersect([PauseImage.Reference, .. loaded]).Any()).Select(Stored)];
    }

    public Task RemoveAsync(string id, CancellationToken cancel) =>
        connection.Images.RemoveImageAsync(new() { Image = new() { Image = id } }, cancellationToken: cancel).Answer(cancel);

    public async Task<bool> IsLoadedAsync(string id, CancellationToken cancel)
    {
        var found = await connection
            .Images.ImageStatusAsync(new() { Image = new() { Image = id } }, cancellationToken: cancel)
            .Answer(cancel);
        return found.Image is { } image && image.RepoTags.Intersect(await LoadedAsync(cancel)).Any();
    }

    /// <summary>Waits for an image that came in past CRI, which hears of it a moment later.</summary>
    /// <param name="isExpected">Tells by its id whether it is the new image of that name.</param>
    public async Task UntilNoticedAsync(string reference, Func<string, bool> isExpected, CancellationToken cancel)
    {
        var poll = new Poll(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(30), TimeProvider.System);
        if (!await poll.UntilAsync(async () => await FindAsync(reference, cancel) is { } image && isExpected(image.Id), cancel))
            throw new RuntimeException($"containerd has {reference}, but does not offer it to pods {poll.Within}; its log says why");
    }

    /// <summary>In Ballast's own containerd, the image is on the disk afterwards.</summary>
    public async Task PullAsync(string reference, RegistryCredentials? credentials, CancellationToken cancel)
    {
        if (await ContainerdSettings.OwnRootAsync(connection, cancel) is not { } root)
        {
            await FetchAsync(reference, credentials, cancel);
            return;
        }
        await using var note = new PullJournal(root).Begin(TimeProvider.System.GetUtcNow());
        var fetch = FetchAsync(reference, credentials, cancel);
        // A pull that fails or is cancelled leaves layers too.
        await fetch.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        using var late = new CancellationTokenSource(TimeSpan.FromSeconds(10), TimeProvider.System);
        await new ContainerdClient(connection).SyncLayersAsync(late.Token);
        File.Delete(note.Name);
        await fetch;
    }

    private async Task FetchAsync(string reference, RegistryCredentials? credentials, CancellationToken cancel)
    {
        if (pull is not null)
        {
            await pull(reference, credentials, cancel);
            await UntilNoticedAsync(reference, _ => true, cancel);
            return;
        }
        var request = new Wire.PullImageRequest
        {
            Image = new() { Image = reference },
            Auth = credentials is null ? null : new() { Username = credentials.UserName, Password = credentials.Password },
        };
        await connection.Images.PullImageAsync(request, cancellationToken: cancel).Answer(cancel);
    }

    private static StoredImage Stored(Wire.Image image) => new(image.Id, (long)image.Size, [.. image.RepoDigests, .. image.RepoTags]);

    private async Task<string[]> LoadedAsync(CancellationToken cancel)
    {
        var version = await connection.Runtime.VersionAsync(new(), cancellationToken: cancel).Answer(cancel);
        return version.RuntimeName == "containerd" ? await new ImageImport(connection).ListLoadedAsync(cancel) : [];
    }
}
