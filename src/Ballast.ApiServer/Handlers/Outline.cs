using System.Buffers;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;
using Ballast.ComponentBase.PodEncryption;

namespace Ballast.ApiServer.Handlers;

/// <summary>
/// The few fields of a kind that every node needs of every object. A watch of outlines gets no event for a change to other fields, which
/// would otherwise go to all nodes.
/// </summary>
internal sealed class Outline(Action<JsonObject> cut, params string[] annotations)
{
    /// <summary>
    /// What network policies need. A node that lists or watches more pods than its own gets no more: environments, commands and
    /// annotations often hold credentials, and one stolen node must not reveal those of the whole cluster.
    /// </summary>
    private static readonly Outline OfPods = new(pod =>
    {
        Keep(pod.ObjectAt("spec"), "nodeName", "hostNetwork", "containers", "initContainers");
        Keep(pod.ObjectAt("status"), "phase", "podIP", "podIPs");
        foreach (var container in pod.Objects("spec", "containers").Concat(pod.Objects("spec", "initContainers")))
            Keep(container, "name", "ports", "restartPolicy");
    });

    /// <summary>What routes and probes need. kube-proxy asks for it.</summary>
    private static readonly Outline OfNodes = new(
        node =>
        {
            Keep(node.ObjectAt("spec"), "podCIDR", "podCIDRs");
            Keep(node.ObjectAt("status"), "addresses");
        },
        WireGuardApi.PublicKeyAnnotation
    );

    /// <summary>Null if the request gets whole objects.</summary>
    public static Outline? For(ApiRequest request, ResourceScope scope, ListOptions options) =>
        scope.Definition.GroupResource switch
        {
            ("", "pods") when request.NodeName is { } node && !SelectsOwnPods(node, options) => OfPods,
            ("", "nodes") when options.Outline => OfNodes,
            _ => null,
        };

    public StoredObject Of(StoredObject whole) => whole with { Json = JsonOf(whole) };

    /// <summary>Whether more than the resourceVersion has changed.</summary>
    public bool Differs(StoredObject was, StoredObject now) =>
        !JsonOf(now).Span.SequenceEqual(ResourceVersionText.Replace(JsonOf(was).Span, now.Version));

    /// <summary>A member of the nodes' group without a node's name has none: its empty name would select the unscheduled ones.</summary>
    private static bool SelectsOwnPods(string node, ListOptions options) =>
        node.Length > 0 && options.Fields.RequiredValue("spec.nodeName") == node;

    private ReadOnlyMemory<byte> JsonOf(StoredObject whole) => whole.FormFor(this, Encode);

    private ReadOnlyMemory<byte> Encode(StoredObject whole)
    {
        var document = whole.ToDocument();
        Keep(
            document.Metadata,
            "name",
            "namespace",
            "uid",
            "resourceVersion",
            "creationTimestamp",
            "deletionTimestamp",
            "labels",
            "annotations"
        );
        Keep(document.Metadata.ObjectAt("annotations"), annotations);
        if (document.Metadata["annotations"] is not JsonObject { Count: > 0 })
            document.Metadata.Remove("annotations");
        cut(document);
        return Documents.Encode(document);
    }

    private static void Keep(JsonObject part, params string[] fields)
    {
        foreach (var name in part.Select(entry => entry.Key).Except(fields).ToList())
            part.Remove(name);
    }
}

internal sealed class OutlineEncoder(Outline outline, IWatchEncoder whole) : IWatchEncoder
{
    public string MediaType => whole.MediaType;

    public void Write(IBufferWriter<byte> output, in WatchEvent change) =>
        whole.Write(output, change.Object is { } stored ? change with { Object = outline.Of(stored) } : change);

    public void WriteError(IBufferWriter<byte> output, StatusException failure) => whole.WriteError(output, failure);
}
