using System.Text.Json.Nodes;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Admin.Rollouts;

/// <summary>
/// Cordons a node and takes it out of the load balancers, in one write. Both carry the run's mark: so what the user or another kind of
/// run has set stays, and an interrupted run knows its own.
/// </summary>
/// <param name="run"><c>upgrade</c> or <c>maintenance</c>.</param>
public sealed class NodeCordon(ApiClient api, string node, string run = "upgrade")
{
    public const string UpgradeMark = "upgrade.ballast.dev/cordoned";

    private readonly ResourceClient<V1Node> _nodes = api.Resources<V1Node>();
    private readonly (string Annotation, string Label) _mark = ($"{run}.ballast.dev/cordoned", $"ballast-{run}");

    public async Task<bool> IsSetAsync(CancellationToken cancel) => MarksOf(await _nodes.FindAsync(null, node, cancel)) != default;

    public async Task SetAsync(CancellationToken cancel)
    {
        var found = await _nodes.GetAsync(null, node, cancel);
        await PatchAsync((found.Spec?.Unschedulable != true, found.GetLabel(AssignedAddresses.ExcludeLabel) is null), sets: true, cancel);
    }

    /// <returns>False if somebody else's cordon stays.</returns>
    public async Task<bool> LiftAsync(CancellationToken cancel)
    {
        var found = await _nodes.FindAsync(null, node, cancel);
        await PatchAsync(MarksOf(found), sets: false, cancel);
        return MarksOf(found).Cordon || found?.Spec?.Unschedulable != true;
    }

    private (bool Cordon, bool Label) MarksOf(V1Node? found) =>
        (found?.GetAnnotation(_mark.Annotation) is not null, found?.GetLabel(AssignedAddresses.ExcludeLabel) == _mark.Label);

    private Task PatchAsync((bool Cordon, bool Label) parts, bool sets, CancellationToken cancel)
    {
        JsonObject annotations = [],
            labels = [],
            spec = [];
        if (parts.Cordon)
            (annotations[_mark.Annotation], spec["unschedulable"]) = (sets ? "true" : null, sets ? true : null);
        if (parts.Label)
            labels[AssignedAddresses.ExcludeLabel] = sets ? _mark.Label : null;
        var patch = new JsonObject
        {
            ["metadata"] = new JsonObject { ["annotations"] = annotations, ["labels"] = labels },
            ["spec"] = spec,
        };
        return parts == default
            ? Task.CompletedTask
            : Retry.IdempotentAsync(() => _nodes.MergePatchAsync(null, node, patch, cancel), cancel);
    }
}
