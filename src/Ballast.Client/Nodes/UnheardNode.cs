using k8s.Models;

namespace Ballast.Client.Nodes;

/// <summary>One of many nodes whose heartbeats do not arrive, although their kubelets vouch for their pods.</summary>
public static class UnheardNode
{
    /// <summary>Of its Ready condition.</summary>
    public const string Reason = "NodeNotHeard";

    extension(V1Node node)
    {
        public bool IsUnheard => node.Status?.Conditions?.Any(c => c is { Type: "Ready", Status: "Unknown", Reason: Reason }) == true;
    }
}
