using Ballast.Client;
using Ballast.Client.Informers;
using Ballast.ControllerManager.Pods;
using k8s.Models;

namespace Ballast.ControllerManager.ClaimProtection;

/// <summary>Keeps the condition <c>Unused</c> of bound claims, which tells since when no pod has needed them (KEP-5541).</summary>
internal sealed class UnusedClaimReporter : ObjectController<V1PersistentVolumeClaim>
{
    private const string Unused = "Unused";

    private readonly IIndex<V1Pod> _podsByClaim;

    public UnusedClaimReporter(ControllerContext context)
        : base(context, "pvc_unused", workers: 2) =>
        _podsByClaim = WakeOn<V1Pod>(
            pod => pod.ClaimNames.Select(name => new ObjectKey(pod.Metadata.NamespaceProperty, name)),
            (old, now) => HasEnded(old) != HasEnded(now)
        ).ByClaim;

    private protected override async Task SyncAsync(V1PersistentVolumeClaim claim, CancellationToken cancel)
    {
        if (claim is not { Metadata.DeletionTimestamp: null, Status.Phase: "Bound" })
            return;
        var (status, reason, message) = _podsByClaim[ObjectKey.Of(claim).ToString()].All(HasEnded)
            ? ("True", "NoPodsUsingPVC", "No pods are currently referencing this PVC")
            : ("False", "PodUsingPVC", "A pod is currently referencing this PVC");
        var conditions = claim.Status.Conditions ?? [];
        if (conditions.Any(c => c.Type == Unused && c.Status == status))
            return;
        var condition = new V1PersistentVolumeClaimCondition
        {
            Type = Unused,
            Status = status,
            Reason = reason,
            Message = message,
            LastTransitionTime = Context.Now,
        };
        await Client.ReportAsync(
            claim with
            {
                Status = claim.Status with { Conditions = [.. conditions.Where(c => c.Type != Unused), condition] },
            },
            cancel
        );
    }

    private static bool HasEnded(V1Pod pod) => pod.Status?.Phase is "Succeeded" or "Failed";
}
