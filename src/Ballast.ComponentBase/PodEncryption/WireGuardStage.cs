namespace Ballast.ComponentBase.PodEncryption;

/// <summary>
/// How far the encryption of pod traffic is turned on. Nodes whose stages are next to each other lose no packet between them, so
/// <c>apply</c> takes one at a time, and waits for all nodes. The names are stored.
/// </summary>
public enum WireGuardStage
{
    Off,

    /// <summary>The tunnels are up, and nothing is sent into them.</summary>
    Accept,

    /// <summary>Pod traffic is sent into them, and plain packets are still accepted.</summary>
    Send,

    /// <summary>Plain packets are dropped.</summary>
    Require,
}
