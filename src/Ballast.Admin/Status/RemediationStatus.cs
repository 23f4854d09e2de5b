using Ballast.Client.Remediation;

namespace Ballast.Admin.Status;

/// <summary>What the cluster has done to heal itself, and what keeps it from doing more.</summary>
/// <param name="Pause">Null if it is not paused.</param>
/// <param name="RateLimited">The kinds that have reached their limit.</param>
/// <param name="Actions">The newest first.</param>
public sealed record RemediationStatus(RemediationPause? Pause, IReadOnlyList<string> RateLimited, IReadOnlyList<RemediationAction> Actions)
{
    public static RemediationStatus None { get; } = new(null, [], []);

    /// <summary>Ballast's own jobs that are put off.</summary>
    public IReadOnlyList<DeferredJob> Deferred { get; init; } = [];

    public static RemediationStatus Of(RemediationLog log, DateTimeOffset now) =>
        new(log.PauseAt(now), [.. RemediationKind.All.Where(kind => log.IsExhausted(kind, now)).Select(kind => kind.Name)], log.Actions)
        {
            Deferred = log.DeferredAt(now),
        };

    /// <summary>Only the last five actions of the last day.</summary>
    public RemediationStatus Recent(DateTimeOffset now) =>
        this with
        {
            Actions = [.. Actions.Where(action => action.IsWithin(TimeSpan.FromDays(1), now)).Take(5)],
        };
}
