namespace Ballast.Kubelet.Fencing;

/// <summary>The node's pods, by uid, as far as fencing cares.</summary>
internal interface IFencedPods
{
    /// <summary>Those that have opted in, in order. Null until the API's pods are known.</summary>
    IReadOnlyList<string>? OptedIn { get; }

    /// <summary>Nothing of them runs, and their CSI and NFS volumes are unmounted: the page cache could still be written.</summary>
    bool AreStopped(IReadOnlyList<string> pods);

    /// <summary>Kills them for good, and completes when they <see cref="AreStopped"/>.</summary>
    Task StopAsync(IReadOnlyList<string> pods, CancellationToken cancel);
}
