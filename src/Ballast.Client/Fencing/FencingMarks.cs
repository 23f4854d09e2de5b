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

    /// <summary>Upstream's taint. Rook and others read its key alone as "the machine is off".</summary>
    public const string OutOfService = "node.kubernetes.io/out-of-service";

    /// <summary>The taint of a node that has fenced itself, and may still be on.</summary>
    public const string Fenced = "ballast.dev/fenced";

    /// <summary>The value of <see cref="Fenced"/>: the pods of the node's promise have stopped. Its other pods may still run.</summary>
    public const string SelfFenced = "self-fenced";

    /// <summary>A value of <see cref="OutOfService"/>: the command or the webhook has powered the machine off.</summary>
    public const string PoweredOff = "powered-off";

    public static bool HasOptedIn(V1Pod pod) => pod.GetLabel(Label) == "true";

    /// <summary><see cref="SelfFenced"/> or <see cref="PoweredOff"/>; null if the node has no such taint of the controller's.</summary>
    public static string? FenceOf(V1Node node) => node.Spec?.Taints?.FirstOrDefault(IsFence)?.Value;

    /// <summary>The controller has set it. See <see cref="FencingPromise.Taint"/> for why either key may say "self-fenced".</summary>
    public static bool IsFence(V1Taint taint) =>
        taint is { Key: Fenced, Value: SelfFenced } or { Key: OutOfService, Value: SelfFenced or PoweredOff };

    /// <summary>The controller or an administrator has set it.</summary>
    public static bool IsOutOfService(V1Taint taint) => taint.Key == OutOfService || IsFence(taint);

    /// <summary>A watchdog's reset takes it down too.</summary>
    public static bool IsEtcd(V1Pod pod) => pod.Namespace() == "kube-system" && pod.GetLabel("component") == "etcd";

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
