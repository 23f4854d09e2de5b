using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Serialization;
using Ballast.ControllerManager.Pods;
using k8s.Models;

namespace Ballast.ControllerManager.Deployments;

/// <summary>Compares and names pod templates.</summary>
internal static class PodTemplates
{
    public const string HashLabel = "pod-template-hash";

    private static readonly ConditionalWeakTable<V1PodTemplateSpec, string> Canonical = [];

    /// <summary>True if both would make the same pods; the label that tells ReplicaSets apart does not count.</summary>
    public static bool AreSame(V1PodTemplateSpec left, V1PodTemplateSpec right) => CanonicalText(left) == CanonicalText(right);

    /// <summary>The value of <c>pod-template-hash</c>.</summary>
    public static string Hash(V1PodTemplateSpec template, int? collisionCount) =>
        TemplateText.Hash(CanonicalText(template), collisionCount);

    private static string CanonicalText(V1PodTemplateSpec template) => Canonical.GetValue(template, static t =>
        {
            var document = JsonCodec.Api.SerializeToNode(t)!.AsObject();
            (document["metadata"]?["labels"] as JsonObject)?.Remove(HashLabel);
            return TemplateText.Of(document);
        });
}
