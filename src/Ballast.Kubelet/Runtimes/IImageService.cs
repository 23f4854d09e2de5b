namespace Ballast.Kubelet.Runtimes;

/// <summary>The images of a runtime, in the shape of CRI's ImageService.</summary>
internal interface IImageService
{
    /// <summary>Null if the machine does not have it.</summary>
    /// <exception cref="RuntimeException">The runtime cannot tell.</exception>
    Task<Image?> FindAsync(string reference, CancellationToken cancel);

    Task<IReadOnlyList<StoredImage>> ListAsync(CancellationToken cancel);

    /// <summary>The images that could be pulled again: not the pinned ones, nor those loaded from an archive.</summary>
    Task<IReadOnlyList<StoredImage>> ListReplaceableAsync(CancellationToken cancel);

    /// <summary>Whether the image with this id came from an archive.</summary>
    Task<bool> IsLoadedAsync(string id, CancellationToken cancel);

    Task RemoveAsync(string id, CancellationToken cancel);

    /// <param name="credentials">Null to ask anonymously.</param>
    /// <exception cref="RuntimeException">It cannot be pulled; the message is for the pod's status.</exception>
    Task PullAsync(string reference, RegistryCredentials? credentials, CancellationToken cancel);
}

/// <param name="Id">What containers are made from.</param>
/// <param name="User">The id of the user that it runs as; null if it names one instead, or says nothing.</param>
internal sealed record Image(string Id, long Size, long? User = null, string UserName = "");

/// <param name="Names">Its digests and tags.</param>
internal sealed record StoredImage(string Id, long Size, IReadOnlyList<string> Names);

internal sealed record RegistryCredentials(string UserName, string Password);
