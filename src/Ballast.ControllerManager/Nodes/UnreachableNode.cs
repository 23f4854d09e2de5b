using Ballast.Client.Fencing;
using Ballast.Client.Nodes;
using k8s.Models;

namespace Ballast.ControllerManager.Nodes;

/// <summary>The conditions of a node that no longer reports its own. Its kubelet overwrites them when it is back. No I/O.</summary>
/// <remarks>
/// A node whose Ready condition is Unknown is one of these:
/// <code>
/// unheard   Many nodes are late with it, and its kubelet answers. Its pods are left alone.
/// blamed    Any other. Its pods are marked not ready, and evicted when their tolerations end, as upstream does.
/// dead      Blamed, and nobody reaches it. Those of its pods that may run twice are evicted at once.
/// fenced    Blamed, and its pods that have opted in are known to have stopped.
/// </code>
/// </remarks>
internal static class UnreachableNode
{
    /// <summary>The reason of its Ready condition, once nobody reaches it.</summary>
    private const string Dead = "NodeDead";

    private static readonly string[] HeartbeatConditions = ["Ready", "MemoryPressure", "DiskPressure", "PIDPressure"];

    extension(V1Node node)
    {
        public bool IsUnknown => node.Condition("Ready")?.Status == "Unknown";

        /// <summary>It is Unknown, and is treated as lost. An <see cref="UnheardNode"/> is Unknown too, but is spared.</summary>
        public bool IsBlamed => node.IsUnknown && !node.IsUnheard;

        public bool IsDead => node.Condition("Ready") is { Status: "Unknown", Reason: Dead };

        /// <summary>Its kubelet has said so, as Ballast's and upstream's do in a graceful node shutdown.</summary>
        public bool IsShuttingDown =>
            node.Condition("Ready") is { Status: "False", Message: { } why }
            && why.Contains("node is shutting down", StringComparison.Ordinal);

        /// <summary>It was found dead or was fenced, so it may have become Unknown before its grace period was over.</summary>
        public bool IsDeadOrFenced => node.IsDead || (node.IsUnknown && FencingMarks.FenceOf(node) is not null);

        /// <summary>Fencing has made sure that this pod of the node does not run.</summary>
        public bool HasFenced(V1Pod pod) =>
            FencingMarks.FenceOf(node) switch
            {
                FencingMarks.SelfFenced => FencingPromise.Of(node)?.Pods.Contains(pod.Uid()) == true,
                var how => how is not null,
            };

        public V1Node AsUnknown(DateTime now) =>
            node.With([
                .. (node.Status?.Conditions ?? []).Where(c => !HeartbeatConditions.Contains(c.Type)),
                .. HeartbeatConditions.Select(type => Unknown(node, type, now)),
            ]);

        public V1Node AsDead(DateTime now) => node.AsUnknown(now).Because(Dead, "Neither the control plane nor its peers reach the node.");

        public V1Node AsUnheard(DateTime now) =>
            node.AsUnknown(now)
                .Because(UnheardNode.Reason, "The host answers, and many nodes are silent with it. Its pods are left alone.");

        private V1Node Because(string reason, string message) =>
            node.With([.. node.Status.Conditions.Select(c => c.Type == "Ready" ? c with { Reason = reason, Message = message } : c)]);

        private V1Node With(List<V1NodeCondition> conditions) =>
            node with
            {
                Status = (node.Status ?? new()) with { Conditions = conditions },
            };
    }

    private static V1NodeCondition Unknown(V1Node node, string type, DateTime now) =>
        node.Condition(type) is { } known
            ? known with
            {
                Status = "Unknown",
                Reason = "NodeStatusUnknown",
                Message = "Kubelet stopped posting node status.",
                LastTransitionTime = known.Status == "Unknown" ? known.LastTransitionTime : now,
            }
            : new()
            {
                Type = type,
                Status = "Unknown",
                Reason = "NodeStatusNeverUpdated",
                Message = "Kubelet never posted node status.",
                LastHeartbeatTime = node.Metadata.CreationTimestamp,
                LastTransitionTime = now,
            };
}
