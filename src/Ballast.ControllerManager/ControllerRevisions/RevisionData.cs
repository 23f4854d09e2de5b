using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Serialization;
using Ballast.ControllerManager.Pods;
using k8s;
using k8s.Models;

namespace Ballast.ControllerManager.ControllerRevisions;

/// <summary>
/// What a ControllerRevision holds: a strategic merge patch that brings the workload back to a pod template.
/// <c>kubectl rollout undo</c> sends it as it is.
/// </summary>
internal static class RevisionData
{
    /// <summary>The label of pods that says which revision they were made from.</summary>
    public const string HashLabel = "controller-revision-hash";

    private const string Directive = "$patch";

    private static readonly ConditionalWeakTable<V1PodTemplateSpec, string> TemplateTexts = [];
    private static readonly ConditionalWeakTable<V1ControllerRevision, string> RevisionTexts = [];

    /// <summary>The value of <see cref="HashLabel"/>; null if the object has none.</summary>
    public static string? HashOf(IKubernetesObject<V1ObjectMeta> item) =>
        item.Metadata.Labels is { } labels && labels.TryGetValue(HashLabel, out var hash) ? hash : null;

    /// <summary>The value that a DaemonSet's pods of this revision have there; a revision that lost its label goes by its name.</summary>
    public static string HashFor(V1ControllerRevision revision) => HashOf(revision) ?? revision.Metadata.Name;

    /// <remarks>kubectl compares these bytes with its own to see that there is nothing to undo. Go sorts the keys.</remarks>
    public static JsonObject Of(V1PodTemplateSpec template)
    {
        var document = TemplateText.Typed(Document(template));
        document[Directive] = "replace"; // the whole of it, not field by field
        return new() { ["spec"] = new JsonObject { ["template"] = Sorted(document) } };
    }

    public static V1PodTemplateSpec TemplateOf(V1ControllerRevision revision) =>
        JsonCodec.Api.Deserialize<V1PodTemplateSpec>(Template(revision).ToJsonString())!;

    /// <summary>Equal texts are equal templates; see <see cref="TemplateText"/>.</summary>
    public static string Text(V1PodTemplateSpec template) => TemplateTexts.GetValue(template, static t => TemplateText.Of(Document(t)));

    /// <inheritdoc cref="Text(V1PodTemplateSpec)"/>
    public static string Text(V1ControllerRevision revision) => RevisionTexts.GetValue(revision, static r => TemplateText.Of(Template(r)));

    /// <summary>Empty if someone has put something else there.</summary>
    private static JsonObject Template(V1ControllerRevision revision)
    {
        var data = revision.Data is JsonElement read ? Document(read) : revision.Data as JsonObject;
        var template = (data?["spec"] as JsonObject)?["template"]?.DeepClone() as JsonObject ?? [];
        template.Remove(Directive);
        return template;
    }

    private static JsonNode? Sorted(JsonNode? node) =>
        node switch
        {
            JsonObject fields => new JsonObject(
                fields.OrderBy(f => f.Key, StringComparer.Ordinal).Select(f => KeyValuePair.Create(f.Key, Sorted(f.Value)))
            ),
            JsonArray list => new JsonArray([.. list.Select(Sorted)]),
            _ => node?.DeepClone(),
        };

    private static JsonObject Document<T>(T value) => JsonCodec.Api.SerializeToNode(value) as JsonObject ?? [];
}
