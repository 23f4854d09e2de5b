namespace Ballast.Kubelet.Runtimes;

/// <summary>Mounts images read-only, for <c>image</c> volumes (KEP-4639).</summary>
/// <remarks>Each call throws a <see cref="RuntimeException"/> if the runtime refuses, and can be repeated after a failure.</remarks>
internal interface IImageMounts
{
    /// <summary>The files stay until they are unmounted, even if the image is removed.</summary>
    Task MountAsync(Image image, string folder, CancellationToken cancel);

    Task UnmountAsync(string folder, CancellationToken cancel);
}
