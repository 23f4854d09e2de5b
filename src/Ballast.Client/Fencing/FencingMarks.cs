using Ballast.Client.Nodes;
using k8s.Models;

namespace Ballast.Client.Fencing;

/// <summary>What users and the controller manager write on pods and Nodes for fencing.</summary>
public static class FencingMarks
{
    /// <summary>With the value "true", a pod opts in.</summary>
    public const string Label = "ballast.dev/fencing";

    /// <summary>Asks a node for a promise, and names its peers.</summary>
    public const string PeersAnnotation = "ballast.dev/fencing-peers";

    public const int MostPeers = 3;

    public const string OutOfService = "node.kubernetes.io/out-of-service";

    /// <summary>A value of <see cref="OutOfService"/>: the pods of the node's promise have stopped. Its other pods may still run.</summary>
    public const string SelfFenced = "self-fenced";

    /// <summary>A value of <see cref="OutOfService"/>: the command or the webhook has powered the machine off.</summary>
    public const string PoweredOff = "powered-off";

    public static bool HasOptedIn(V1Pod pod) => pod.GetLabel(Label) == "true";

    /// <summary><see cref="SelfFenced"/> or <see cref="PoweredOff"/>; null if the node has no such taint of the controller's.</summary>
    public static string? FenceOf(V1Node node) =>
        node.Spec?.Taints?.FirstOrDefault(taint => taint is { Key: OutOfService, Value: SelfFenced or PoweredOff })?.Value;

    public static IReadOnlyList<KubeletAddress> PeersOf(V1Node node) =>
        [
            .. (node.GetAnnotation(PeersAnnotation) ?? "")
                .Split(',')
                .Select(KubeletAddress.Parse)
                .OfType<KubeletAddress>()
                .DistinctBy(peer => peer.Node)
                .Take(MostPeers),
        ];
}
