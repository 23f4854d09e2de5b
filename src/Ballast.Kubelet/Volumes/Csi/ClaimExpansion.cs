using Grpc.Core;
using k8s.Models;

namespace Ballast.Kubelet.Volumes.Csi;

/// <summary>The merge patches that tell a claim's status how its expansion on the node went.</summary>
internal static class ClaimExpansion
{
    private const string Pending = "FileSystemResizePending";
    private const string Error = "NodeResizeError";

    public static bool IsPending(V1PersistentVolumeClaim claim) => claim.Status.Conditions?.Any(c => c.Type == Pending) == true;

    /// <returns>Null if the claim says so already, or its resizer keeps no such state.</returns>
    public static V1PersistentVolumeClaim? Started(V1PersistentVolumeClaim claim) =>
        IsPending(claim) && claim.Status.AllocatedResourceStatuses?.Any(s => s is ("storage", "NodeResizePending")) == true
            ? Patch(claim, new() { AllocatedResourceStatuses = new Dictionary<string, string> { ["storage"] = "NodeResizeInProgress" } })
            : null;

    /// <returns>Null if the claim does not wait for this node.</returns>
    public static V1PersistentVolumeClaim? Finished(V1PersistentVolumeClaim claim, ResourceQuantity size) =>
        !IsPending(claim)
            ? null
            : Patch(
                claim,
                new()
                {
                    Capacity = new Dictionary<string, ResourceQuantity> { ["storage"] = size },
                    Conditions = claim.Status.Conditions.Where(c => c.Type is not (Pending or "Resizing" or Error)).ToList(),
                    AllocatedResourceStatuses = new Dictionary<string, string?> { ["storage"] = null },
                }
            );

    /// <returns>Null if the claim says so already, or the driver may still be at work.</returns>
    public static V1PersistentVolumeClaim? Failed(V1PersistentVolumeClaim claim, long size, Exception failure, DateTime now)
    {
        if (!IsPending(claim) || CsiDriver.FinalCodeOf(failure) is not { } code)
            return null;
        var known = claim.Status.Conditions.FirstOrDefault(c => c.Type == Error);
        var error = new V1PersistentVolumeClaimCondition
        {
            Type = Error,
            Status = "True",
            Message = $"failed to expand pvc with {failure.Message}",
            LastTransitionTime = known?.LastTransitionTime ?? now,
        };
        var wantsAnotherSize = known is not null && Pods.PodResources.Amount(claim.Spec.Resources?.Requests, "storage") != size;
        // This state lets the resizer take up another size. In its own states it is doing that already.
        var becomesInfeasible =
            (wantsAnotherSize || code is StatusCode.InvalidArgument or StatusCode.OutOfRange or StatusCode.NotFound)
            && claim.Status.AllocatedResourceStatuses?.Any(s => s is ("storage", "NodeResizePending" or "NodeResizeInProgress")) == true;
        var conditions = claim.Status.Conditions.Where(c => c.Type != Error).Append(error).ToList();
        if (becomesInfeasible)
            return Patch(
                claim,
                new()
                {
                    Conditions = conditions,
                    AllocatedResourceStatuses = new Dictionary<string, string> { ["storage"] = "NodeResizeInfeasible" },
                }
            );
        return known?.Message == error.Message ? null : Patch(claim, new() { Conditions = conditions });
    }

    private static V1PersistentVolumeClaim Patch(V1PersistentVolumeClaim claim, V1PersistentVolumeClaimStatus status) =>
        new()
        {
            Metadata = new() { ResourceVersion = claim.ResourceVersion() },
            Status = status,
        };
}
