using System.Text.Json.Nodes;
using Ballast.Client;
using k8s.Models;

namespace Ballast.Apply.Charts;

/// <summary>
/// The revisions of a release. Those that <c>apply</c> makes have two labels: the digest of chart and values, and their own number. Helm
/// copies labels to later revisions, so the number tells ours from what somebody else has made since.
/// </summary>
internal sealed class ReleaseHistory(IEnumerable<ReleaseRecord> records)
{
    public const string OursSelector = $"owner=helm,{RevisionLabel}";

    private const string RevisionLabel = "ballast.dev/revision";
    private const string DigestLabel = "ballast.dev/digest";

    private readonly List<ReleaseRecord> _records = [.. records.OrderBy(record => record.Revision)];

    public ReleaseRecord? Last => _records.LastOrDefault();

    /// <summary>The revision that works, and that a failed upgrade goes back to; null if there is none.</summary>
    public ReleaseRecord? Deployed => Life.FirstOrDefault(record => record.Status == "deployed");

    /// <summary>The revision whose objects the cluster has, even if it never worked.</summary>
    public ReleaseRecord? Current => Deployed ?? (Exists ? Last : null);

    public bool Exists => Last is { Status: not "uninstalled" };

    /// <summary>
    /// A rollback that fails leaves no revision deployed. Only upgrades and rollbacks drop old revisions, so a history without its
    /// beginning counts too.
    /// </summary>
    public bool HasWorked =>
        Life.Any(record => record.Status is not ("failed" or "pending-install"))
        || (_records is [{ Revision: > 1 }, ..] && !_records.Exists(record => record.IsEnd));

    /// <summary>A release that never worked is installed again, for its hooks.</summary>
    public string NextAction => HasWorked ? "upgrade" : "install";

    /// <summary>Helm makes no revision after the last one, until that is <see cref="Ended"/>.</summary>
    public bool IsInTheWay => IsPending || Last?.Status == "unknown";

    /// <summary>The revisions since it was last uninstalled, the newest first.</summary>
    private IEnumerable<ReleaseRecord> Life => Enumerable.Reverse(_records).TakeWhile(record => !record.IsEnd);

    public bool IsOurs => Exists && Last!.Label(RevisionLabel) is not null;

    /// <summary>Helm works on it, or was killed while it did.</summary>
    public bool IsPending => Last?.Status is "pending-install" or "pending-upgrade" or "pending-rollback" or "uninstalling";

    /// <summary>It is pending from a run of ours. That is dead, since this one has the lock.</summary>
    public bool WasInterrupted =>
        IsPending
        && Last!.Status switch
        {
            "uninstalling" => IsOurs,
            "pending-rollback" => _records is [.., { Status: "failed" } failed, _] && IsMadeByUs(failed),
            _ => IsMadeByUs(Last),
        };

    public static async Task<ReleaseHistory> ReadAsync(ApiClient api, ReleaseName release, CancellationToken cancel)
    {
        var secrets = await api.Resources<V1Secret>().ListAsync(new(release.Namespace, $"owner=helm,name={release.Name}"), cancel);
        return new(secrets.Items.Select(secret => new ReleaseRecord(secret)));
    }

    /// <summary>Whether the last revision is deployed, and is one that we made of this, or a copy of such a one.</summary>
    public bool Matches(string digest) =>
        Last is { Status: "deployed" } last
        && last.Label(DigestLabel) == digest
        && _records.Find(record => record.Revision == last.Number(RevisionLabel)) is { } ours
        && (ours == last || (ours.Manifest == last.Manifest && JsonNode.DeepEquals(ours.Release["config"], last.Release["config"])));

    /// <summary>The last record, in a status from which Helm goes on, and that still tells whether the release has worked.</summary>
    public V1Secret Ended() => Last!.With(HasWorked && Deployed is null ? "superseded" : "failed", "Interrupted");

    /// <summary>The command that makes the next revision.</summary>
    public string[] NextRevision(string digest) =>
        [
            NextAction,
            HasWorked ? "--reset-values" : "--replace",
            "--skip-crds",
            $"--labels={DigestLabel}={digest},{RevisionLabel}={(Last?.Revision ?? 0) + 1}",
        ];

    private static bool IsMadeByUs(ReleaseRecord record) => record.Number(RevisionLabel) == record.Revision;
}
