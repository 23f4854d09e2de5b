using Ballast.ComponentBase.PodEncryption;
using k8s.Models;

namespace Ballast.Proxy.Nodes;

/// <summary>A route that does not work although its node answers.</summary>
/// <param name="Route">The route.</param>
/// <param name="ReachesGateway">The nodes themselves get through, and only their pods do not.</param>
internal sealed record BrokenRoute(PodRoute Route, bool ReachesGateway);

/// <summary>Says in this node's status whose pods it cannot reach.</summary>
internal sealed class PodNetworkCondition(NodeCondition condition)
{
    public const string Type = "PodNetworkPartitioned";

    private const int MostNames = 5;

    public Task ReportAsync(IReadOnlyList<BrokenRoute> broken, CancellationToken cancel)
    {
        var dropped = broken.Where(path => !path.ReachesGateway).ToList();
        var tunnelled = dropped.FindAll(path => path.Route.Way == PodWay.Vxlan);
        var encrypted = dropped.FindAll(path => path.Route.Way == PodWay.WireGuard);
        ProxyMetrics.TunnelsDown([.. encrypted.Select(path => path.Route.Node.Name())]);
        var (reason, message) =
            encrypted.Count > 0
                ? (
                    "WireGuardDown",
                    $"{Unreached(encrypted)} through WireGuard: allow UDP port {WireGuardApi.Port} between the nodes, "
                        + "and see that each has a valid certificate, and a kube-proxy that reaches the API"
                )
            : tunnelled.Count > 0
                ? ("VXLANDropped", $"{Unreached(tunnelled)} through VXLAN: allow UDP port {Tunnel.Port} between the nodes")
            : dropped.Count > 0
                ? ("PodAddressesDropped", $"{Unreached(dropped)} on their link: label the nodes {ClusterNodes.TunnelLabel}=vxlan")
            : broken.Count > 0
                ? ("ForwardingDropped", $"{Unreached(broken)} from its own pods: let the firewalls of both nodes forward the pod range")
            : ("PodsReachable", "the pods of all nodes that answer can be reached");
        return condition.ReportAsync(broken.Count > 0, reason, message, cancel);
    }

    public static string Some(IEnumerable<string> nodes)
    {
        var names = nodes.Distinct().Order(StringComparer.Ordinal).ToList();
        var more = names.Count > MostNames ? $" and {names.Count - MostNames} more" : "";
        return $"{string.Join(", ", names.Take(MostNames))}{more}";
    }

    private static string Unreached(IEnumerable<BrokenRoute> broken) =>
        $"cannot reach the pods of {Some(broken.Select(path => path.Route.Node.Name()))}";
}
