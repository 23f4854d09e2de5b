using Ballast.ApiMachinery.Selectors;
using Ballast.Client.Volumes;
using k8s.Models;

namespace Ballast.Scheduler.Plugins.Volumes;

/// <summary>What the plugins for volumes read from claims and volumes, and write on them.</summary>
internal static class StorageExtensions
{
    public const string WaitForFirstConsumer = "WaitForFirstConsumer";
    public const string Hostname = "kubernetes.io/hostname";

    extension(V1PersistentVolumeClaim claim)
    {
        /// <summary>The binding is complete, on both sides.</summary>
        public bool IsBound =>
            !string.IsNullOrEmpty(claim.Spec.VolumeName) && claim.Metadata.Annotation(StorageAnnotations.BindCompleted) is not null;

        /// <summary>The node for which a volume is being provisioned; null if none is.</summary>
        public string? SelectedNode => claim.Metadata.Annotation(StorageAnnotations.SelectedNode);

        public V1PersistentVolumeClaim WithSelectedNode(string node) =>
            claim.SelectedNode == node ? claim : claim with { Metadata = claim.Metadata.With(StorageAnnotations.SelectedNode, node) };
    }

    extension(V1PersistentVolume volume)
    {
        /// <summary>The only host that can use it, if it is pinned to one like a local disk; else null.</summary>
        public string? OnlyHost =>
            volume.Spec.NodeAffinity?.Required?.NodeSelectorTerms
                is [
                    {
                        MatchFields: null or { Count: 0 },
                        MatchExpressions: [{ Key: Hostname, OperatorProperty: "In", Values: [var host] }]
                    },
                ]
                ? host
                : null;

        /// <summary>Whether a node with these labels can use it.</summary>
        public bool IsReachableFrom(IDictionary<string, string> labels)
        {
            if (volume.Spec.NodeAffinity?.Required is not { } required)
                return true;
            foreach (var term in required.NodeSelectorTerms ?? [])
                if (NodeSelector.Matches(term, "", labels))
                    return true;
            return false;
        }
    }
}
