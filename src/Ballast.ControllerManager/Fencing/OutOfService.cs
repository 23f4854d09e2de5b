using Ballast.Client;
using Ballast.Client.Events;
using Ballast.Client.Fencing;
using Ballast.Client.Remediation;
using Ballast.ControllerManager.Nodes;
using k8s.Models;
using Microsoft.Extensions.Logging;

namespace Ballast.ControllerManager.Fencing;

/// <summary>
/// Writes the taint that says that a node is fenced. Its effect is NoSchedule, because NoExecute would override the pods' own tolerations
/// for a node that is unreachable. Each write is a compare-and-swap on the Node that it was decided on.
/// </summary>
internal sealed class OutOfService(ControllerContext context, IRemediationGate gate)
{
    private static readonly TimeSpan AfterRefusal = TimeSpan.FromSeconds(5);

    private readonly ResourceClient<V1Node> _nodes = context.Client.Resources<V1Node>();
    private readonly ILogger _logger = context.Logs.CreateLogger<FencingController>();

    public Task<V1Node> ReadAsync(V1Node node, CancellationToken cancel) => _nodes.GetAsync(null, node.Name(), cancel);

    /// <summary>False, after a pause, if the gate holds it back.</summary>
    public async Task<bool> MayBeginAsync(V1Node node, string reason, CancellationToken cancel)
    {
        if (await gate.TryBeginAsync(RemediationKind.NodeFencing, node.Reference, reason, cancel) == RemediationDecision.Allowed)
            return true;
        await Task.Delay(AfterRefusal, context.Time, cancel);
        return false;
    }

    /// <param name="how">The taint's value.</param>
    public async Task BeginAsync(V1Node node, string how, CancellationToken cancel)
    {
        if (!node.IsBlamed)
            node = await _nodes.UpdateStatusAsync(node.AsUnknown(context.Now), cancel);
        var taints = node.Spec?.Taints ?? [];
        var key = how == FencingMarks.SelfFenced && FencingPromise.Of(node) is { } promise ? promise.Taint : FencingMarks.OutOfService;
        if (taints.Any(taint => taint.Key == key && taint.Effect == Taints.NoSchedule))
            return; // An administrator was faster.
        var taint = new V1Taint
        {
            Key = key,
            Value = how,
            Effect = Taints.NoSchedule,
            TimeAdded = context.Now,
        };
        await WriteAsync(node, [.. taints, taint], cancel);
        Emit(node, "NodeOutOfService", $"Node {node.Name()} is out of service: {how}");
    }

    public async Task EndAsync(V1Node node, CancellationToken cancel)
    {
        var fence = node.Spec.Taints.First(FencingMarks.IsFence);
        await WriteAsync(node, [.. node.Spec.Taints.Where(taint => !ReferenceEquals(taint, fence))], cancel);
        Emit(node, "NodeBackInService", $"Node {node.Name()} is back, and nothing is left of the pods that were fenced");
    }

    private Task<V1Node> WriteAsync(V1Node node, V1Taint[] taints, CancellationToken cancel) =>
        _nodes.MergePatchAsync(
            null,
            node.Name(),
            new V1Node
            {
                Metadata = new() { ResourceVersion = node.ResourceVersion() },
                Spec = new() { Taints = taints },
            },
            cancel
        );

    private void Emit(V1Node node, string reason, string message)
    {
        _logger.LogInformation("{Message}", message);
        context.Events.Event(node, EventType.Normal, reason, message);
    }
}
