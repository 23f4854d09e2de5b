using System.Text.Json;
using Ballast.Admin;
using Ballast.ApiMachinery.Serialization;
using Ballast.Apply.Facts;
using Ballast.Client;
using k8s.Autorest;
using k8s.Models;

namespace Ballast.Apply.Agent;

/// <summary>Gives nodes the file's labels and taints. An annotation lists them, so that those that leave the file leave the node.</summary>
internal sealed record LabelNodes(IReadOnlyDictionary<string, NodeMetadata> Nodes) : Request<bool>
{
    private const string Annotation = "apply.ballast.dev/managed";
    private const int Attempts = 10;

    public static NodeMetadata MetadataOf(V1Node node) =>
        new(
            node.Metadata.Labels?.ToDictionary() ?? [],
            [.. (node.Spec?.Taints ?? []).Select(taint => new NodeTaint(taint.Key, taint.Value ?? "", taint.Effect))]
        );

    public static NodeMetadata ManagedOf(V1Node node)
    {
        var usual = node.IsControlPlane ? NodeMetadata.OfControlPlane : NodeMetadata.None;
        try
        {
            var noted = node.GetAnnotation(Annotation) is { } text
                ? JsonCodec.Web.Deserialize<NodeMetadata>(text)
                : RecordedByUp(node, usual);
            return noted is { Labels: not null, Taints: not null } ? OnlyPossible(noted) : usual;
        }
        catch (JsonException)
        {
            return usual; // The next change writes it anew.
        }

        // A kubelet may write its node's annotations, and must not shed its role's label that way.
        static NodeMetadata OnlyPossible(NodeMetadata noted) =>
            new(
                noted.Labels.Where(label => label.Key != NodeRoles.ControlPlaneLabel).ToDictionary(),
                [.. noted.Taints.OfType<NodeTaint>()]
            );
    }

    /// <summary>Up to 0.8.0, <c>up -f</c> recorded only the keys, in annotations of its own.</summary>
    private static NodeMetadata RecordedByUp(V1Node node, NodeMetadata usual)
    {
        var all = MetadataOf(node);
        var labels = Keys("labels") ?? [];
        var taints = Keys("taints");
        return new(
            all.Labels.Where(label => labels.Contains(label.Key)).ToDictionary(),
            taints is null ? usual.Taints : [.. all.Taints.Where(taint => taints.Contains($"{taint.Key}:{taint.Effect}"))]
        );

        string[]? Keys(string of) => node.GetAnnotation($"cluster-file.ballast.dev/{of}")?.Split(',');
    }

    protected override async Task<bool> RunAsync(HostAgent agent, CancellationToken cancel)
    {
        using var api = agent.Api();
        foreach (var (name, wanted) in Nodes)
            await LabelAsync(api.Resources<V1Node>(), name, wanted, cancel);
        return true;
    }

    /// <summary>Controllers change the taints too, and a list is replaced as a whole: so the write is conditional.</summary>
    private static async Task LabelAsync(ResourceClient<V1Node> nodes, string name, NodeMetadata wanted, CancellationToken cancel)
    {
        for (var attempt = 1; ; attempt++)
        {
            var node = await nodes.GetAsync(null, name, cancel);
            var next = MetadataOf(node).With(wanted, ManagedOf(node));
            var had = node.Spec?.Taints ?? [];
            node.Metadata.Labels = next.Labels.ToDictionary();
            node.SetAnnotation(Annotation, JsonCodec.Web.Serialize(wanted));
            (node.Spec ??= new()).Taints =
            [
                .. next.Taints.Select(taint =>
                    had.FirstOrDefault(old => taint == new NodeTaint(old.Key, old.Value ?? "", old.Effect))
                    ?? new()
                    {
                        Key = taint.Key,
                        Value = taint.Value.Length == 0 ? null : taint.Value,
                        Effect = taint.Effect,
                    }
                ),
            ];
            try
            {
                await nodes.UpdateAsync(node, cancel);
                return;
            }
            catch (HttpOperationException changed) when (changed.IsConflict && attempt < Attempts)
            {
                // Read it again.
            }
        }
    }
}
