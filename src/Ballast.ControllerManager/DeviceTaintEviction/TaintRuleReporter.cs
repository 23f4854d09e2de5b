using Ballast.Client;
using Ballast.Client.Informers;
using Ballast.ControllerManager.Pods;
using k8s.Models;

namespace Ballast.ControllerManager.DeviceTaintEviction;

/// <summary>Reports in each DeviceTaintRule how many pods it still has to evict, or how many it would with the effect NoExecute.</summary>
internal sealed class TaintRuleReporter(ControllerContext context)
    : ObjectController<V1DeviceTaintRule>(context, "device_taint_rules", workers: 1, isOptional: true)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private readonly Store<V1Pod> _pods = context.Informers.For<V1Pod>().Store;
    private readonly Store<Resourcev1ResourceClaim> _claims = context.Informers.For<Resourcev1ResourceClaim>().Store;

    private protected override bool Concerns(V1DeviceTaintRule? old, V1DeviceTaintRule now) =>
        old?.Metadata.Generation != now.Metadata.Generation;

    private protected override async Task SyncAsync(V1DeviceTaintRule rule, CancellationToken cancel)
    {
        var pods = _claims.List().Where(c => DeviceTaints.Hits(rule, c)).SelectMany(UsersOf).Distinct().ToList();
        var count = $"{pods.Count} pod(s) in {pods.DistinctBy(p => p.Namespace).Count()} namespace(s)";
        var (status, reason, message) = (rule.Spec.Taint.Effect, pods.Count) switch
        {
            ("NoExecute", > 0) => ("True", "PodsPendingEviction", $"{count} need to be evicted."),
            ("NoExecute", _) => ("False", "Completed", "No pods need to be evicted."),
            _ => ("False", "NoEffect", $"{count} would be evicted if the effect was NoExecute."),
        };
        if (rule.Spec.Taint.Effect == "NoExecute")
            Queue.AddAfter(ObjectKey.Of(rule), Period);
        var old = rule.Status?.Conditions;
        var conditions = old.With(
            new()
            {
                Type = "EvictionInProgress",
                Status = status,
                Reason = reason,
                Message = message,
                ObservedGeneration = rule.Metadata.Generation,
            },
            Context.Now
        );
        if (!Json.Same(old, conditions))
            await Client.ReportAsync(rule with { Status = new() { Conditions = conditions } }, cancel);
    }

    private IEnumerable<ObjectKey> UsersOf(Resourcev1ResourceClaim claim) =>
        (claim.Status.ReservedFor ?? [])
            .Select(user => new ObjectKey(claim.Metadata.NamespaceProperty, user.Name))
            .Where(key => _pods.Get(key) is { IsActive: true } pod && pod.HasReserved(claim));
}
