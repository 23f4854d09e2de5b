using System.Net;
using Ballast.ComponentBase.PodEncryption;
using Ballast.Proxy.Nodes;
using Ballast.Proxy.WireGuard;
using k8s.Models;

namespace Ballast.Proxy.Peers;

/// <summary>A path that does not work although its node answers.</summary>
/// <param name="Reason">That of the Node's condition.</param>
/// <param name="Explanation">What follows "cannot reach the pods of NODE".</param>
internal sealed record BrokenPath(string Node, string Reason, string Explanation);

/// <summary>Finds out why nothing answers over a path. It blames the network only if both ends have set up the same path.</summary>
internal sealed class PathDiagnosis(ClusterNodes nodes, PodRoutes routes, WireGuardMesh mesh, PeerHealth health, NodeProbes probes)
{
    public const string WireGuardDown = nameof(WireGuardDown);

    private const string VXLANDropped = nameof(VXLANDropped);
    private const string PodAddressesDropped = nameof(PodAddressesDropped);
    private const string ForwardingDropped = nameof(ForwardingDropped);

    /// <summary>A condition has one reason: the first of these that holds.</summary>
    public static readonly string[] Reasons = [WireGuardDown, VXLANDropped, PodAddressesDropped, ForwardingDropped];

    public static BrokenPath NotForwarded(PodRoute route) =>
        new(route.Node.Name(), ForwardingDropped, "from its own pods: let the firewalls of both nodes forward the pod range");

    public bool LacksHandshake(PodRoute route) => route.IsEncrypted && mesh.HandshakeWith(route.Node.Name()) == Handshake.None;

    /// <summary>Answers another node's diagnosis.</summary>
    public bool HasPath(string node, string description) =>
        routes.Current.Any(route => route.Node.Name() == node && Describe(route) == description);

    /// <returns>Null if the node itself is gone, which is not the path's fault.</returns>
    public async Task<BrokenPath?> ExplainOutageAsync(PodRoute route, CancellationToken cancel)
    {
        if (health.PathTo(route.Node.Name()) == PathState.Lost || !await probes.AnswersAsync(route.Address, cancel))
            return null;
        var proxy = new IPEndPoint(route.Address, NodeProber.ProxyPort);
        var hasPathBack = await probes.HasPath(proxy, nodes.OwnName, Describe(route), cancel);
        if (hasPathBack != true && IsReplaced(route.Node))
            return null;
        var (reason, way) =
            route.IsEncrypted ? (WireGuardDown, "through WireGuard")
            : route.Way == PodWay.Vxlan ? (VXLANDropped, "through VXLAN")
            : (PodAddressesDropped, "on their link");
        return new(route.Node.Name(), reason, Hint(route, hasPathBack) is { } hint ? $"{way}: {hint}" : way);
    }

    private string? Hint(PodRoute route, bool? hasPathBack)
    {
        if (route.IsEncrypted && mesh.KeyOf(route.Node.Name()) is null)
            return "the Node has no public key of its own";
        if (hasPathBack is null)
            return "the kube-proxy there does not answer, or is too old to be asked why";
        if (hasPathBack is false)
            return "the kube-proxy there has not set up the same path back";
        if (route.IsEncrypted)
            return EncryptedHint(route);
        return route.Way == PodWay.Vxlan
            ? $"allow UDP port {Tunnel.Port} between the nodes"
            : $"label the nodes {ClusterNodes.TunnelLabel}=vxlan";
    }

    private string? EncryptedHint(PodRoute route) =>
        mesh.HandshakeWith(route.Node.Name()) switch
        {
            Handshake.None => $"allow UDP port {WireGuardApi.Port} between the nodes",
            Handshake.SinceOutage => $"handshakes pass, so let the nodes' firewalls accept what comes from {WireGuardDevice.Prefix}",
            _ => null,
        };

    /// <summary>What answers at its address is another node: this one, or one that has joined later.</summary>
    private bool IsReplaced(V1Node node)
    {
        var address = Peer.Of(node)!.Address;
        return Peer.Of(nodes.Own)?.Address == address
            || nodes.Others.Any(other => other.CreationTimestamp() > node.CreationTimestamp() && Peer.Of(other)?.Address == address);
    }

    /// <summary>Both ends come to the same text if they agree on the way, the addresses and the keys.</summary>
    private string Describe(PodRoute route)
    {
        string[] ends = [End(nodes.Own, mesh.PublicKey), End(route.Node, mesh.KeyOf(route.Node.Name()))];
        return $"{(route.IsEncrypted ? PodWay.WireGuard : route.Way)} {string.Join(' ', ends.Order(StringComparer.Ordinal))}";

        string End(V1Node? node, string? key) => $"{Peer.Of(node)?.Address},{(route.IsEncrypted ? key : "")}";
    }
}
