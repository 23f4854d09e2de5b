using k8s.Models;

namespace Ballast.Proxy.Policies;

/// <summary>One ingress or egress rule. An empty list means "any".</summary>
internal sealed record PolicyRule(IList<V1NetworkPolicyPeer> Peers, IList<V1NetworkPolicyPort> Ports);

/// <summary>What differs between ingress and egress.</summary>
/// <param name="Name">In lower case.</param>
/// <param name="Subject">The field of a packet with the address of the pod that the policy applies to.</param>
/// <param name="Peer">The field with the other address.</param>
internal sealed record Direction(string Name, string Subject, string Peer)
{
    public static Direction Ingress { get; } = new("ingress", "daddr", "saddr");

    public static Direction Egress { get; } = new("egress", "saddr", "daddr");

    public static IReadOnlyList<Direction> Both { get; } = [Ingress, Egress];

    /// <summary>The field with the name of the interface on the subject's side.</summary>
    public string SubjectInterface => this == Ingress ? "oifname" : "iifname";

    /// <summary>The same on the peer's side.</summary>
    public string PeerInterface => this == Ingress ? "iifname" : "oifname";

    public bool IsRestrictedBy(V1NetworkPolicy policy) =>
        policy.Spec?.PolicyTypes?.Contains(Name, StringComparer.OrdinalIgnoreCase) == true;

    public IEnumerable<PolicyRule> RulesOf(V1NetworkPolicy policy) =>
        this == Ingress
            ? (policy.Spec.Ingress ?? []).Select(rule => new PolicyRule(rule?.FromProperty ?? [], rule?.Ports ?? []))
            : (policy.Spec.Egress ?? []).Select(rule => new PolicyRule(rule?.To ?? [], rule?.Ports ?? []));
}
