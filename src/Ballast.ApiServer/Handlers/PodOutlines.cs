using System.Buffers;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;

namespace Ballast.ApiServer.Handlers;

/// <summary>
/// What a node gets when it lists or watches more pods than its own: just what network policies need. Environments, commands and
/// annotations often hold credentials, and one stolen node must not reveal those of the whole cluster.
/// </summary>
internal static class PodOutlines
{
    private static readonly object Form = new();

    public static bool AreFor(ApiRequest request, ResourceScope scope, ListOptions options) =>
        scope.Definition is { Group: "", Resource: "pods" }
        && request.NodeName is { Length: > 0 } node
        && options.Fields.RequiredValue("spec.nodeName") != node;

    public static StoredObject Of(StoredObject pod) =>
        pod with
        {
            Json = pod.FormFor(Form, whole => Documents.Encode(Cut(whole.ToDocument()))),
        };

    private static JsonObject Cut(JsonObject pod)
    {
        Keep(pod.Metadata, "name", "namespace", "uid", "resourceVersion", "creationTimestamp", "deletionTimestamp", "labels");
        Keep(pod.ObjectAt("spec"), "nodeName", "hostNetwork", "containers", "initContainers");
        Keep(pod.ObjectAt("status"), "phase", "podIP", "podIPs");
        foreach (var container in pod.Objects("spec", "containers").Concat(pod.Objects("spec", "initContainers")))
            Keep(container, "name", "ports", "restartPolicy");
        return pod;
    }

    private static void Keep(JsonObject part, params string[] fields)
    {
        foreach (var name in part.Select(entry => entry.Key).Except(fields).ToList())
            part.Remove(name);
    }
}

internal sealed class PodOutlineEncoder(IWatchEncoder whole) : IWatchEncoder
{
    public string MediaType => whole.MediaType;

    public void Write(IBufferWriter<byte> output, in WatchEvent change) =>
        whole.Write(output, change.Object is { } pod ? change with { Object = PodOutlines.Of(pod) } : change);

    public void WriteError(IBufferWriter<byte> output, StatusException failure) => whole.WriteError(output, failure);
}
