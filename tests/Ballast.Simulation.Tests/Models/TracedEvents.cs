using Ballast.Client.Events;
using Ballast.Client.Remediation;
using Ballast.Simulation.Tests.Worlds;
using k8s.Models;

namespace Ballast.Simulation.Tests.Models;

/// <summary>Events go to the trace, and no remediation is held back.</summary>
internal sealed class TracedEvents(Process process) : IEventRecorder, IRemediationGate
{
    public void Event(V1ObjectReference about, string type, string reason, string message, string? action = null) =>
        process.World.Trace.Add($"{process}", $"event {reason} of {about.Name}: {message}");

    public Task<RemediationDecision> TryBeginAsync(
        RemediationKind kind,
        V1ObjectReference target,
        string reason,
        CancellationToken cancel
    ) => Task.FromResult(RemediationDecision.Allowed);

    public Task<bool> IsPausedAsync(CancellationToken cancel) => Task.FromResult(false);
}
