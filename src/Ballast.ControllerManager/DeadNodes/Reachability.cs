using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Ballast.Client.Events;
using Ballast.Client.Nodes;
using k8s.Models;

namespace Ballast.ControllerManager.DeadNodes;

/// <summary>
/// Whether it means anything that a node does not answer. Behind NAT or a firewall it never does. So a node can be found dead only at an
/// address at which it has answered, and that is kept on its Node for the next leader. Safe for concurrent use.
/// </summary>
internal sealed class Reachability(ControllerContext context)
{
    public const string Annotation = "ballast.dev/reachable-at";

    /// <summary>
    /// A node that renews its Lease this often while nobody reaches it is alive, but hidden. Once is not enough: it may have died right
    /// after that.
    /// </summary>
    private const int Hidden = 2;

    /// <summary>By uid, the nodes that did not answer the last probe, and how often they have renewed their Lease meanwhile.</summary>
    private readonly ConcurrentDictionary<string, int> _unreached = [];

    public static bool IsProven(V1Node node) => KubeletAddress.Of(node) is { } address && node.GetAnnotation(Annotation) == Text(address);

    /// <summary>It used to answer, and now does not.</summary>
    public bool IsLost(V1Node node) => _unreached.ContainsKey(node.Uid()) && IsProven(node);

    public void Unanswered(V1Node node)
    {
        if (_unreached.TryAdd(node.Uid(), 0) && !IsProven(node))
            WarnOfHidden(node);
    }

    public Task AnsweredAsync(V1Node node, KubeletAddress address, CancellationToken cancel)
    {
        _unreached.TryRemove(node.Uid(), out _);
        return IsProven(node) ? Task.CompletedTask : AnnotateAsync(node, Text(address), cancel);
    }

    public async Task RenewedUnreachedAsync(V1Node node, CancellationToken cancel)
    {
        var renewals = _unreached.AddOrUpdate(node.Uid(), 1, (_, times) => Math.Min(times + 1, Hidden));
        if (renewals < Hidden || !IsProven(node))
            return;
        await AnnotateAsync(node, null, cancel);
        WarnOfHidden(node);
    }

    /// <summary>Forgets the nodes that are gone.</summary>
    public void KeepOnly(IReadOnlyList<V1Node> nodes)
    {
        foreach (var gone in _unreached.IsEmpty ? [] : _unreached.Keys.Except(nodes.Select(node => node.Uid())))
            _unreached.TryRemove(gone, out _);
    }

    private static string Text(KubeletAddress address) => $"{address.Endpoint}";

    private void WarnOfHidden(V1Node node) =>
        context.Events.Event(
            node,
            EventType.Warning,
            "DeadNodeDetectionOff",
            "The control plane does not reach the kubelet's port, as behind NAT. If the node dies, its pods wait for their tolerations"
        );

    private Task<V1Node> AnnotateAsync(V1Node node, string? value, CancellationToken cancel)
    {
        var patch = new JsonObject
        {
            ["metadata"] = new JsonObject
            {
                ["uid"] = node.Uid(),
                ["annotations"] = new JsonObject { [Annotation] = value },
            },
        };
        return context.Client.Resources<V1Node>().MergePatchAsync(null, node.Name(), patch, cancel);
    }
}
