using System.Net;
using k8s.Models;

namespace Ballast.Proxy.Services;

/// <summary>What makes the rules of this node differ from those of the others.</summary>
/// <param name="Zone">Its zone, if it has one.</param>
/// <param name="NodePortAddresses">Where it serves node ports.</param>
/// <param name="Unreachable">The names and addresses of the nodes that it cannot reach.</param>
internal sealed record NodeView(string Name, string? Zone, IReadOnlyList<IPAddress> NodePortAddresses, IReadOnlySet<string> Unreachable)
{
    /// <summary>Lazy, because few clusters use external IPs.</summary>
    public Lazy<ExternalIPGuard> ExternalIPs { get; init; } = new(() => new());

    /// <summary>An endpoint without a node, such as an API server, is judged by its address.</summary>
    public bool Reaches(V1Endpoint endpoint) => !Unreachable.Contains(endpoint.NodeName ?? endpoint.Addresses?.FirstOrDefault() ?? "");
}
