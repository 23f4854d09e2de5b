using System.Globalization;
using k8s.Models;

namespace Ballast.Admin.Status;

/// <summary>Finds the nodes whose clock is far from this machine's, by the dates of their heartbeats.</summary>
internal static class NodeClocks
{
    private const string Command = "timedatectl status  # on both machines";

    /// <summary>Less does no harm: tokens have that much leeway, and certificates more.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromMinutes(1);

    public static IEnumerable<Problem> Problems(IList<V1Lease> heartbeats, DateTime now)
    {
        var dated = heartbeats.Where(lease => lease.Spec?.RenewTime is not null).ToList();
        // An old date may be that of a dead node. It is not if the heartbeat was stored after a recent one.
        var recentFrom = dated.Where(IsRecent).Min(Revision);
        var ahead = dated.Where(lease => lease.Spec.RenewTime > now + Tolerance);
        var behind = dated.Where(lease => lease.Spec.RenewTime < now - 2 * Tolerance && Revision(lease) >= recentFrom);
        return new[] { Of([.. ahead], "ahead of", now), Of([.. behind], "behind", now) }.OfType<Problem>();

        // The kubelet sets renewTime, and the API server stamps managedFields.
        bool IsRecent(V1Lease lease) =>
            new[] { lease.Spec.RenewTime, lease.Metadata.ManagedFields?.Max(fields => fields.Time) }.Any(date =>
                (now - date)?.Duration() < Tolerance
            );
    }

    /// <summary>If all hosts are behind, no heartbeat looks recent, and only a response shows why.</summary>
    /// <param name="date">The header of an API server's response.</param>
    public static IEnumerable<Problem> OfApiServer(DateTimeOffset? date, DateTime now)
    {
        if ((date?.UtcDateTime - now)?.Duration() > Tolerance)
            yield return new(
                HealthChecks.Clocks,
                $"the clock of the API server is {(date?.UtcDateTime > now ? "ahead of" : "behind")} this machine's",
                $"at {now:u}, its response was dated {date:u}",
                Command
            );
    }

    private static long? Revision(V1Lease lease) =>
        long.TryParse(lease.ResourceVersion(), CultureInfo.InvariantCulture, out var revision) ? revision : null;

    private static Problem? Of(IReadOnlyList<V1Lease> wrong, string direction, DateTime now) =>
        wrong is [var first, ..]
            ? new(
                HealthChecks.Clocks,
                $"the clock of {NodeProblems.Some([.. wrong.Select(lease => lease.Name())])} is {direction} this machine's",
                $"at {now:u}, the last heartbeat of {first.Name()} was dated {first.Spec.RenewTime:u}",
                Command
            )
            : null;
}
