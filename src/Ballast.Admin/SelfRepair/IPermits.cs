namespace Ballast.Admin.SelfRepair;

/// <summary>What a host wants to do to its member.</summary>
/// <param name="Kind">The name of a <see cref="Client.Remediation.RemediationKind"/>.</param>
/// <param name="Reason">Why, in a sentence.</param>
/// <param name="IsResumed">It was allowed before, and is not counted again.</param>
internal sealed record PermitRequest(string Kind, string Host, string Reason, bool IsResumed);

/// <summary>The cluster's consent: self-repair is on and not paused, its rate limit has room, and no other host is being changed.</summary>
internal interface IPermits
{
    /// <summary>Looks only at the switch and the pause, and works while etcd refuses every request.</summary>
    /// <exception cref="ClusterException">Self-repair is off or paused, or that cannot be found out.</exception>
    Task RequireEnabledAsync(CancellationToken cancel);

    /// <summary>Does the work under the change lock. Its token fires if the lock is lost.</summary>
    /// <exception cref="ClusterException">It is not allowed now.</exception>
    Task RunAsync(PermitRequest request, Func<CancellationToken, Task> work, CancellationToken cancel);
}
