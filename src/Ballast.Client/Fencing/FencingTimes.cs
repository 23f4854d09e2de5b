namespace Ballast.Client.Fencing;

/// <summary>
/// The deadlines of fencing, counted from when a node sent the last request that earned it a permit. Nodes and controllers of different
/// builds rely on each other's, so other deadlines need another <see cref="FencingPromise.Annotation"/>.
/// </summary>
/// <remarks>
/// A node has promised to stop some pods unless it gets permits (<see cref="FencingPromise"/>). If it is cut off:
/// <code>
///  0 s  It sends the last request that earns a permit: a renewal of its Lease, or a request that enough peers grant.
/// 11 s  The kubelet kills the pods.
/// 18 s  If they have not ended, or the kubelet hangs, the watchdog has reset the machine.
/// 20 s  The Lease has not changed, and the peers report that they have granted nothing (FenceProof).
///       The control plane taints the node, and the pods may start elsewhere.
/// </code>
/// Both sides count durations on their own clocks. The node's count starts first, because it starts before the request is sent.
/// </remarks>
public static class FencingTimes
{
    /// <summary>The kubelet kills the pods.</summary>
    public static readonly TimeSpan Stop = TimeSpan.FromSeconds(11);

    /// <summary>The watchdog has reset the machine, unless the pods were gone.</summary>
    public static readonly TimeSpan Reset = TimeSpan.FromSeconds(18);

    /// <summary>The control plane may act. The margin is for clocks that run at different rates.</summary>
    public static readonly TimeSpan Safe = Reset + TimeSpan.FromSeconds(2);
}
