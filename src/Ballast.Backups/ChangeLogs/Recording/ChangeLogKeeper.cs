using Ballast.Admin;
using Ballast.Admin.Manifests;
using Ballast.ComponentBase.Waiting;
using Microsoft.Extensions.Logging;

namespace Ballast.Backups.ChangeLogs.Recording;

/// <summary>Looks after the log in the target: prunes it, measures it, and knows when it needs a snapshot. Runs on the leader.</summary>
internal sealed class ChangeLogKeeper(BackupStore store, ChangeLogSettings settings, TimeProvider time, ILogger logger)
{
    /// <summary>A reason that arises once for each key, and that a rotation waits for.</summary>
    public const string NewKey = "the change log has a new key";

    /// <summary>With so many files that cannot be deleted, an index saves each reader a request.</summary>
    private const int IndexAt = 1000;

    private static readonly TimeSpan SurveyEvery = TimeSpan.FromMinutes(1);

    private volatile IReadOnlyList<StoredBackup>? _backups;
    private volatile Segment? _lastSent;
    private volatile Survey? _survey;
    private volatile bool _isOutdated;

    /// <summary>Why the newest backup and the log do not lead to the present; null if they do, or if that is not known yet.</summary>
    private string? Discontinuity =>
        _backups is not [.., { Backup: var newest }] ? null
        : newest.Key is null ? "the change log begins"
        : _survey is not var (run, expired) ? null
        : Segment.ClusterOf(newest.Cluster ?? "") != run.Segments[0].Cluster ? "the cluster has a new identity"
        : run.KeysBetween(newest.Revision, run.Last).Any(key => key != newest.Key) ? WhyRekeyed(run)
        : newest.Revision < run.First - 1 ? $"the change log goes on only at revision {run.First}"
        : newest.Revision < expired ? "the changes since the last one exceed the log's maxAge or maxSize"
        : null;

    /// <summary>Learns which backups there are, and says why the log needs one more; null if it does not.</summary>
    /// <param name="backups">This cluster's, oldest first.</param>
    public string? WhySnapshot(IReadOnlyList<StoredBackup> backups)
    {
        if (backups != _backups)
        {
            _backups = backups;
            _isOutdated = true;
        }
        return Discontinuity;
    }

    public void Sent(Segment segment)
    {
        _isOutdated |=
            _lastSent is not { } last || segment.First > last.Last + 1 || (segment.Key, segment.Cluster) != (last.Key, last.Cluster);
        _lastSent = segment;
        ChangeLogMetrics.Reached(segment.Until);
    }

    /// <summary>Until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        // A log that never starts must lag too.
        ChangeLogMetrics.Reached(time.GetUtcNow());
        while (true)
        {
            await new Poll(TimeSpan.FromSeconds(2), SurveyEvery, time).UntilAsync(() => _isOutdated, cancel);
            try
            {
                await SurveyAsync(cancel);
            }
            catch (ClusterException away)
            {
                logger.LogWarning("Failed to prune the change log: {Reason}", away.Message);
            }
        }
    }

    public async Task SurveyAsync(CancellationToken cancel)
    {
        _isOutdated = false;
        var backups = _backups ?? [];
        // Also if nothing could be sent: the target may be full.
        var cluster = _lastSent?.Cluster ?? (backups is [.., var newest] ? newest.Backup.Cluster : null);
        var log = await ChangeLog.OpenAsync(store.Target, cluster, cancel);
        if (log.Runs is not [.., var run])
            return;
        backups = [.. backups.Where(stored => Segment.ClusterOf(stored.Backup.Cluster ?? "") == run.Segments[0].Cluster)];
        var retention = new ChangeLogRetention(log, settings, time.GetUtcNow());
        _survey = new(run, retention.Expired);
        ChangeLogMetrics.Show(log.StatusWith(backups), backups);
        var lastProven = backups.LastOrDefault(stored => stored.Proven)?.Backup.Revision ?? 0;
        var removable = retention.Removable(lastProven).ToList();
        var index = new SegmentIndex(store.Target, run.Segments[0].Cluster);
        try
        {
            await index.DeleteAsync(cancel);
            foreach (var segment in removable)
                await store.Target.DeleteAsync(segment.Name, cancel);
        }
        catch (ClusterException) when (removable.Count >= IndexAt && retention.Settled(lastProven) is [_, ..] settled)
        {
            await index.WriteAsync(settled, time.GetUtcNow(), cancel);
            throw;
        }
    }

    private string WhyRekeyed(SegmentRun run) =>
        _backups!.Any(stored => stored.Backup.Key == run.Segments[^1].Key) ? "the changes since the last one need another key" : NewKey;

    private sealed record Survey(SegmentRun Newest, long Expired);
}
