namespace Ballast.Client.Nodes;

/// <summary>
/// What is asked of other hosts, past the API, to find out whether a node is gone. Each question gives up by itself. Null is no answer:
/// the kubelet is out of reach, or of a build that does not know the question.
/// </summary>
public interface IKubelets
{
    /// <summary>Whether this host reaches that of <paramref name="node"/>, as <see cref="HostProbe"/> does.</summary>
    Task<bool> KnockAsync(KubeletAddress node, TimeSpan timeout, CancellationToken cancel);

    /// <summary>Has <paramref name="witness"/> knock for <see cref="KubeletClient.WitnessTimeout"/>. For the controller manager.</summary>
    Task<bool?> ReachesAsync(KubeletAddress witness, KubeletAddress node, CancellationToken cancel);

    /// <summary>Asks a peer to vouch for the caller, which is a node.</summary>
    Task<bool?> VouchAsync(KubeletAddress peer, CancellationToken cancel);

    /// <summary>For how long a peer has not vouched for <paramref name="node"/>, at least. For the controller manager.</summary>
    /// <param name="withdraw">It is also to refuse that node for a while.</param>
    Task<TimeSpan?> SinceVouchedAsync(KubeletAddress peer, string node, bool withdraw, CancellationToken cancel);
}
