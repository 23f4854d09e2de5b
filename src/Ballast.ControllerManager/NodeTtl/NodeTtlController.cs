using System.Globalization;
using k8s.Models;

namespace Ballast.ControllerManager.NodeTtl;

/// <summary>Tells kubelets how long they may cache Secrets and ConfigMaps before rereading them. The more nodes, the longer.</summary>
public sealed class NodeTtlController(ControllerContext context) : ObjectController<V1Node>(context, "ttlcontroller", workers: 5)
{
    private const string Annotation = "node.alpha.kubernetes.io/ttl";

    /// <summary>
    /// The node count range for each TTL. The ranges overlap, so that adding or removing one node does not cause flapping.
    /// </summary>
    private static readonly (int From, int To, int Seconds)[] Steps =
    [
        (0, 100, 0),
        (90, 500, 15),
        (450, 1000, 30),
        (900, 2000, 60),
        (1800, int.MaxValue, 300),
    ];

    private volatile int _step;

    private protected override bool Concerns(V1Node? old, V1Node now) => Seconds(now) != Steps[Step()].Seconds;

    private protected override async Task SyncAsync(V1Node node, CancellationToken cancel)
    {
        var seconds = Steps[Step()].Seconds;
        if (Seconds(node) == seconds)
            return;
        var annotations = new Dictionary<string, string> { [Annotation] = seconds.ToString(CultureInfo.InvariantCulture) };
        await Client.MergePatchAsync(
            null,
            node.Metadata.Name,
            new V1Node
            {
                Metadata = new() { Uid = node.Metadata.Uid, Annotations = annotations },
            },
            cancel
        );
    }

    private int Step()
    {
        var step = _step;
        var nodes = Items.Count;
        while (nodes > Steps[step].To)
            step++;
        while (nodes < Steps[step].From)
            step--;
        return _step = step;
    }

    private static int? Seconds(V1Node node) =>
        node.Metadata.Annotations is { } all
        && all.TryGetValue(Annotation, out var text)
        && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds)
            ? seconds
            : null;
}
