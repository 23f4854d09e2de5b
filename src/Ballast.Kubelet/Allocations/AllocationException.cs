using Ballast.Kubelet.Pods;

namespace Ballast.Kubelet.Allocations;

/// <summary>The node does not have what a pod asks for, and waiting would not help.</summary>
internal sealed class AllocationException(string message) : Exception(message)
{
    /// <summary>In upstream's words.</summary>
    public PodFailure Failure => new("UnexpectedAdmissionError", $"Allocate failed due to {Message}, which is unexpected");
}
