using System.Net;
using k8s.Models;

namespace Ballast.Client.Nodes;

/// <summary>Where the kubelet of a node listens. As text: <c>worker-1=10.0.0.21:10250</c>.</summary>
public sealed record KubeletAddress(string Node, IPEndPoint Endpoint)
{
    /// <summary>Null if the node has not said.</summary>
    public static KubeletAddress? Of(V1Node node) =>
        node.Status is { DaemonEndpoints.KubeletEndpoint.Port: > 0 and <= IPEndPoint.MaxPort and int port, Addresses: { } addresses }
        && IPAddress.TryParse(addresses.FirstOrDefault(a => a.Type == "InternalIP")?.Address, out var address)
            ? new(node.Name(), new(address, port))
            : null;

    /// <summary>Null if it is not of that form.</summary>
    public static KubeletAddress? Parse(string? text) =>
        text?.Split('=') is [{ Length: > 0 } node, var rest] && IPEndPoint.TryParse(rest, out var endpoint) ? new(node, endpoint) : null;

    public override string ToString() => $"{Node}={Endpoint}";
}
