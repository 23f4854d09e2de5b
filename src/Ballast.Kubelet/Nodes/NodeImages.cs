using Ballast.Kubelet.Runtimes;
using k8s.Models;

namespace Ballast.Kubelet.Nodes;

/// <summary>The Node's <c>status.images</c>, by which the scheduler prefers a node that need not pull.</summary>
/// <param name="most">Negative for all.</param>
internal sealed class NodeImages(IRuntime runtime, int most, TimeProvider time, ILogger logger)
{
    private const int MostNames = 5;

    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(30);

    // The Node's conditions wait for this.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private long? _listedAt;
    private IList<V1ContainerImage>? _images;

    /// <summary>The largest first; null for none. While the runtime does not answer, those that were known.</summary>
    /// <param name="reported">What the Node has now.</param>
    public async Task<IList<V1ContainerImage>?> ListAsync(IList<V1ContainerImage>? reported, CancellationToken cancel)
    {
        if (most == 0 || runtime.Images is not { } service)
            return null;
        if (_listedAt is null)
            _images = reported;
        if (runtime.Error is not null || (_listedAt is { } at && time.GetElapsedTime(at) < MaxAge))
            return _images;
        _listedAt = time.GetTimestamp();
        using var deadline = new CancellationTokenSource(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancel);
        try
        {
            var largest = (await service.ListAsync(either.Token)).OrderByDescending(i => i.Size).ThenBy(i => i.Id, StringComparer.Ordinal);
            _images = largest.Take(most < 0 ? int.MaxValue : most).Select(Describe).ToList() is { Count: > 0 } some ? some : null;
        }
        catch (Exception e) when (e is RuntimeException or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            logger.LogInformation("Cannot list the images for the node's status: {Error}", e.Message);
        }
        return _images;
    }

    private static V1ContainerImage Describe(StoredImage image) =>
        new() { Names = image.Names.Count > 0 ? [.. image.Names.Take(MostNames)] : null, SizeBytes = image.Size };
}
