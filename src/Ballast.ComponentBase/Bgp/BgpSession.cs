namespace Ballast.ComponentBase.Bgp;

/// <summary>A host's session with one router.</summary>
/// <param name="Peer">The router's address.</param>
/// <param name="State">BGP's name for it, followed by the last error: <c>Active Socket: Connection refused</c>.</param>
public sealed record BgpSession(string Peer, string State)
{
    public bool IsEstablished => State.StartsWith("Established", StringComparison.Ordinal);
}
