namespace Ballast.Client.Nodes;

/// <summary>
/// What is asked of other hosts, past the API, to find out whether a node is gone. Each question gives up by itself. Null is no answer:
/// the kubelet is out of reach, or of a build that does not know the question.
/// </summary>
public interface IKubelets
{
    /// <summary>Whether this host reaches that of <paramref name="node"/>, as <see cref="HostProbe"/> does.</summary>
    Task<bool> ProbeAsync(KubeletAddress node, TimeSpan timeout, CancellationToken cancel);

    /// <summary>Has <paramref name="prober"/> probe for <see cref="KubeletClient.IndirectProbeTimeout"/>.</summary>
    Task<bool?> ReachesAsync(KubeletAddress prober, KubeletAddress node, CancellationToken cancel);

    /// <summary>For the controller manager, which may be overloaded itself: it waits up to half a minute.</summary>
    Task<ServingPods?> ServingPodsAsync(KubeletAddress node, CancellationToken cancel);

    /// <summary>Asks a peer to grant a permit to the caller, which is a node.</summary>
    Task<bool?> RequestPermitAsync(KubeletAddress peer, CancellationToken cancel);

    /// <summary>For how long a peer has not granted a permit to <paramref name="node"/>, at least. For the controller manager.</summary>
    /// <param name="withdraw">It is also to refuse that node for a while.</param>
    Task<TimeSpan?> SinceGrantedAsync(KubeletAddress peer, string node, bool withdraw, CancellationToken cancel);
}
