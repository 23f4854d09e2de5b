using k8s.Models;

namespace Ballast.Client;

/// <summary>
/// What the controller that gives addresses to Services of type LoadBalancer and each node's kube-proxy agree on: a condition whose message
/// repeats the addresses. It is written together with them, tenants cannot write it, and it stops matching when another controller has.
/// </summary>
public static class AssignedAddresses
{
    public const string Condition = "ballast.dev/LoadBalancerAddress";

    /// <summary>The reason for addresses that one node at a time holds.</summary>
    public const string FromPool = nameof(FromPool);

    /// <summary>The reason for addresses that are the nodes' own.</summary>
    public const string OfNodes = "NodeAddresses";

    /// <summary>A node with this label is used only if no other can be. Control planes have it.</summary>
    public const string ExcludeLabel = "node.kubernetes.io/exclude-from-external-load-balancers";

    /// <summary><see cref="FromPool"/> or <see cref="OfNodes"/>; null if it has no addresses, or another controller's.</summary>
    public static string? OriginOf(V1Service service) =>
        ConditionOf(service) is { Status: "True" } condition && condition.Message == Message(Of(service)) ? condition.Reason : null;

    public static V1Condition? ConditionOf(V1Service service) => service.Status?.Conditions?.FirstOrDefault(c => c.Type == Condition);

    /// <summary>The addresses and names in its status, whoever gave them.</summary>
    public static IEnumerable<string> Of(V1Service service) =>
        service.Status?.LoadBalancer?.Ingress?.Select(ingress => ingress.Ip ?? ingress.Hostname ?? "") ?? [];

    public static string Message(IEnumerable<string> addresses) => string.Join(", ", addresses);
}
