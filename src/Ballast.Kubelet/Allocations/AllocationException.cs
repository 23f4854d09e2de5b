using Ballast.Kubelet.Pods;

namespace Ballast.Kubelet.Allocations;

/// <summary>The node does not have what a pod asks for, and waiting would not help.</summary>
internal sealed class AllocationException(string message, string? reason = null) : Exception(message)
{
    /// <summary>In upstream's words.</summary>
    public PodFailure Failure =>
        reason is null ? new("UnexpectedAdmissionError", $"Allocate failed due to {Message}, which is unexpected") : new(reason, Message);
}
