using k8s.Models;

namespace Ballast.Client.Remediation;

public enum RemediationDecision
{
    Allowed,
    Paused,
    RateLimited,
}

/// <summary>Asked before the cluster does anything to heal itself. Both methods fail as any request to the API does.</summary>
public interface IRemediationGate
{
    /// <summary>
    /// Counts the action, and leaves its event, if it is allowed. The same kind, target and reason within a minute are the same action,
    /// so a caller that has lost an answer may ask again.
    /// </summary>
    /// <param name="target">The Node or Lease that it is about.</param>
    /// <param name="reason">Why, in a sentence.</param>
    Task<RemediationDecision> TryBeginAsync(RemediationKind kind, V1ObjectReference target, string reason, CancellationToken cancel);

    Task<bool> IsPausedAsync(CancellationToken cancel);
}
