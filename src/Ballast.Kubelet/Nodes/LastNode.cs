using System.Text.Json;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Serialization;
using k8s.Models;

namespace Ballast.Kubelet.Nodes;

/// <summary>
/// What the kubelet remembers of its Node, to register it as it was after a deletion or a restore. Its pod ranges and its role are also
/// on disk. The rest is not, so that a Node that is deleted while its kubelet is stopped starts over from the flags, as upstream.
/// </summary>
internal sealed class LastNode(string rootFolder, ILogger logger)
{
    private static readonly string[] TopologyLabels = ["topology.kubernetes.io/region", "topology.kubernetes.io/zone"];

    private readonly string _file = Path.Combine(rootFolder, "last-node.json");
    private V1Node? _seen;
    private string? _written;

    public void Remember(V1Node node)
    {
        _seen = node;
        var text = JsonCodec.Default.Serialize(RequestsOf(node));
        if (text == _written)
            return;
        _written = text;
        try
        {
            CheckpointFile.Write(_file, RequestsOf(node));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A full disk must not keep the node from reporting it.
            logger.LogWarning("Failed to save the node's role and pod ranges: {Error}", e.Message);
        }
    }

    /// <summary>The API has refused the Node as it was. The next one has only what the flags say.</summary>
    public void ForgetLabelsAndTaints() => _seen = null;

    /// <summary>Adds to a Node that is about to be created what a kubelet may set, and requests for what it may not.</summary>
    public V1Node Restore(V1Node node)
    {
        foreach (var (key, value) in _seen is null ? Saved() : RequestsOf(_seen))
            node.SetAnnotation(key, value);
        if (node.Spec.PodCIDR is not null)
            node.Metadata.Annotations.Remove(ReturningNode.PodRanges); // The flags have decided.
        if (_seen is null)
            return node;
        foreach (var (key, value) in _seen.Labels()?.Where(label => MaySet(label.Key)) ?? [])
            node.Metadata.Labels.TryAdd(key, value);
        // A node that was drained, or reserved by a taint, must not come back open to all.
        node.Spec.Unschedulable = _seen.Spec?.Unschedulable;
        node.Spec.Taints = [.. (_seen.Spec?.Taints ?? []).Where(t => !IsState(t)), .. (node.Spec.Taints ?? []).Where(IsState)];
        return node;
    }

    /// <summary>A request that has not been granted yet still stands.</summary>
    private static Dictionary<string, string> RequestsOf(V1Node node)
    {
        Dictionary<string, string> requests = [];
        if ((node.Spec?.PodCIDRs is { Count: > 0 } own ? string.Join(',', own) : node.GetAnnotation(ReturningNode.PodRanges)) is { } ranges)
            requests[ReturningNode.PodRanges] = ranges;
        if ((node.GetLabel(ReturningNode.ControlPlaneLabel) ?? node.GetAnnotation(ReturningNode.WasControlPlane)) is not null)
            requests[ReturningNode.WasControlPlane] = "true";
        return requests;
    }

    private Dictionary<string, string> Saved()
    {
        try
        {
            return File.Exists(_file) ? JsonCodec.Default.Deserialize<Dictionary<string, string>>(File.ReadAllText(_file)) ?? [] : [];
        }
        catch (JsonException e)
        {
            logger.LogWarning("Ignoring {File}, which is damaged: {Error}", _file, e.Message);
            return [];
        }
    }

    /// <summary>What controllers put on a Node for its conditions, and take off again.</summary>
    private static bool IsState(V1Taint taint) => PrefixOf(taint.Key) is "node.kubernetes.io" or "node.cloudprovider.kubernetes.io";

    /// <summary>As the admission plugin NodeRestriction has it.</summary>
    private static bool MaySet(string label) =>
        TopologyLabels.Contains(label)
        || IsIn(label, "node.kubernetes.io")
        || IsIn(label, "kubelet.kubernetes.io")
        || !(IsIn(label, "kubernetes.io") || IsIn(label, "k8s.io"));

    private static bool IsIn(string key, string domain) => $".{PrefixOf(key)}".EndsWith("." + domain, StringComparison.Ordinal);

    private static string PrefixOf(string key) => key.Split('/') is [var prefix, _] ? prefix : "";
}
