namespace Ballast.Client.Fencing;

/// <summary>
/// The deadlines of fencing, counted from when a node sent the last request that earned it a permit. Nodes and controllers of different
/// builds rely on each other's, so other deadlines need another <see cref="FencingPromise.Annotation"/>.
/// </summary>
public static class FencingTimes
{
    /// <summary>The kubelet kills the pods.</summary>
    public static readonly TimeSpan Stop = TimeSpan.FromSeconds(11);

    /// <summary>The watchdog has reset the machine, unless the pods were gone.</summary>
    public static readonly TimeSpan Reset = TimeSpan.FromSeconds(18);

    /// <summary>The control plane may act. The margin is for clocks that run at different rates.</summary>
    public static readonly TimeSpan Safe = Reset + TimeSpan.FromSeconds(2);
}
