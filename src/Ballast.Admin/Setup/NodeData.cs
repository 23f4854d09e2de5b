using Ballast.ApiMachinery.Selectors;
using k8s.Models;

namespace Ballast.Admin.Setup;

/// <summary>What the removal of a node puts at risk.</summary>
public static class NodeData
{
    private const string Hostname = "kubernetes.io/hostname";

    /// <summary>The volumes that only this node can reach: <c>pvc-1f2e (claim shop/data-db-0)</c>.</summary>
    public static IReadOnlyList<string> LocalVolumes(V1Node node, IEnumerable<V1PersistentVolume> volumes) =>
        [
            .. from volume in volumes
            where volume.Spec.NodeAffinity?.Required?.NodeSelectorTerms is [_, ..] terms && terms.All(term => IsOnly(node, term))
            select volume.Name() + (volume.Spec.ClaimRef is { } claim ? $" (claim {claim.NamespaceProperty}/{claim.Name})" : ""),
        ];

    /// <summary>The claims whose volume is on the disk of a machine that is not among these: <c>shop/data-db-0 on w1</c>.</summary>
    public static IEnumerable<string> ClaimsWithoutMachine(IReadOnlyList<V1Node> left, IEnumerable<V1PersistentVolume> volumes) =>
        from volume in volumes
        where volume.Spec is { Local: not null, ClaimRef: not null } && volume.Status?.Phase == "Bound"
        let terms = volume.Spec.NodeAffinity?.Required?.NodeSelectorTerms ?? []
        where
            !left.Any(node => terms.Any(term => NodeSelector.Matches(term, node.Name(), node.Labels() ?? new Dictionary<string, string>())))
        let places = terms
            .SelectMany(term => (term.MatchExpressions ?? []).Concat(term.MatchFields ?? []))
            .SelectMany(rule => rule.Values ?? [])
        select $"{volume.Spec.ClaimRef.NamespaceProperty}/{volume.Spec.ClaimRef.Name} on {string.Join(" or ", places)}";

    /// <summary>Local CSI drivers have labels of their own, with the node's name.</summary>
    private static bool IsOnly(V1Node node, V1NodeSelectorTerm term) =>
        (term.MatchExpressions ?? []).Any(rule =>
            rule is { OperatorProperty: "In", Values: [var only] }
            && only == node.GetLabel(rule.Key)
            && (rule.Key == Hostname || only == node.Name())
        ) || (term.MatchFields ?? []).Any(rule => rule is { OperatorProperty: "In", Values: [var only] } && only == node.Name());
}
