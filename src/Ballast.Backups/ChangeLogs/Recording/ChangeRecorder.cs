using System.Text;
using Ballast.Admin;
using Ballast.ComponentBase.Supervision;
using Ballast.ComponentBase.Waiting;
using Ballast.Etcd;
using Microsoft.Extensions.Logging;

namespace Ballast.Backups.ChangeLogs.Recording;

/// <summary>Writes what one watch of etcd sees to the spool. Runs on the leader, which goes on where its predecessor has stopped.</summary>
/// <param name="warn">Takes the reason and message of an event.</param>
internal sealed class ChangeRecorder(
    EtcdClient etcd,
    string prefix,
    BackupStore store,
    Spool spool,
    Action<string, string> warn,
    TimeProvider time,
    ILogger logger
)
{
    private readonly LoggedKeys _keys = new(prefix);
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Half of the 10 s that may be lost. The rest is for the way to the target.</summary>
    public TimeSpan FlushEvery { get; init; } = TimeSpan.FromSeconds(5);

    public TimeSpan CheckpointEvery { get; init; } = TimeSpan.FromSeconds(15);

    public Func<CancellationToken, Task<BackupOwner>> Owner { get; init; } =
        cancel => BackupOwner.ReadAsync(etcd.KeyValues, prefix, cancel);

    /// <summary>The log continues any snapshot that is taken after this, unless it has failed to start.</summary>
    public Task Started => _started.Task;

    /// <summary>Until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        for (; ; await Task.Delay(FlushEvery, time, cancel))
        {
            try
            {
                await spool.RequireRoomAsync(cancel);
                var start = await new RecordingStart(etcd, prefix, store, spool, warn, time).FindAsync(await Owner(cancel), cancel);
                _started.TrySetResult();
                logger.LogInformation("Recording the changes after revision {Revision}", start.After);
                await RecordAsync(start, cancel);
            }
            catch (Exception failed) when (failed is ClusterException or EtcdException or IOException or UnauthorizedAccessException)
            {
                cancel.ThrowIfCancellationRequested();
                _started.TrySetResult();
                warn("ChangeLogInterrupted", failed.Message);
            }
        }
    }

    private async Task RecordAsync(RecordingStart.Point start, CancellationToken cancel)
    {
        using var writer = new SegmentWriter(spool.Files, Segment.ClusterOf(start.Cluster), store.RequireKey(), start.After);
        using var writing = new SemaphoreSlim(1);
        var seen = start.After;
        await Supervisor.RunAsync([WatchAsync, FlushRegularlyAsync, token => CheckpointRegularlyAsync(start, writer, token)], cancel);

        async Task WatchAsync(CancellationToken token)
        {
            await foreach (var batch in etcd.Watches.WatchAsync(KeyRange.All, start.After + 1, withPrevious: true, token))
            {
                var now = time.GetUtcNow();
                await writing.WaitAsync(token);
                writer.Add(ChangesIn(batch, now, start.Current), batch.Revision, now);
                Volatile.Write(ref seen, batch.Revision);
                if (writer.IsFull)
                    await FlushAsync(token);
                // Not after a failure, which leaves the writer in no state to go on.
                writing.Release();
            }
        }

        async Task FlushRegularlyAsync(CancellationToken token)
        {
            while (true)
            {
                var before = Volatile.Read(ref seen);
                await Ticker.NextAsync(FlushEvery, time, token);
                await writing.WaitAsync(token);
                await FlushAsync(token);
                writer.Use(store.RequireKey());
                writing.Release();
                // A watch of a revision that is yet to come just waits.
                if (Volatile.Read(ref seen) == before && await etcd.KeyValues.CurrentRevisionAsync(token) < before)
                    throw new ClusterException($"etcd has gone back to before revision {before}");
            }
        }

        async Task FlushAsync(CancellationToken token)
        {
            await spool.RequireRoomAsync(token);
            if (await writer.FlushAsync(time.GetUtcNow(), token))
                spool.Added();
        }
    }

    /// <summary>It stays a beat behind, so a successor records again what this host had no time to send.</summary>
    private async Task CheckpointRegularlyAsync(RecordingStart.Point start, SegmentWriter writer, CancellationToken cancel)
    {
        var checkpoint = new Checkpoint(etcd.KeyValues, prefix, start.Cluster);
        for (var saved = start.After; ; )
        {
            var written = writer.Written;
            await Task.Delay(CheckpointEvery, time, cancel);
            try
            {
                if (written != saved)
                    await checkpoint.SaveAsync(written, cancel);
                saved = written;
            }
            catch (EtcdException refused)
            {
                // A full etcd takes no write, and its deletions must still be recorded.
                logger.LogWarning("Failed to note the end of the change log in etcd: {Reason}", refused.Message);
            }
        }
    }

    private IEnumerable<Change> ChangesIn(EtcdEventBatch batch, DateTimeOffset now, long lateUntil)
    {
        var author = (Revision: 0L, User: "");
        foreach (var change in batch.Events)
        {
            var stored = change.KeyValue;
            var previous = change.Previous;
            if (stored.Key == _keys.Author)
                author = (stored.ModRevision, Encoding.UTF8.GetString(stored.Value.Span));
            else if (_keys.Of(stored.Key) is { } key && !LoggedKeys.IsHeartbeat(key, change))
                yield return new(key, stored.ModRevision, now)
                {
                    Version = change.IsDelete ? 0 : stored.Version,
                    CreateRevision = stored.CreateRevision,
                    PreviousRevision = previous?.ModRevision ?? 0,
                    Lease = stored.Lease,
                    IsLate = stored.ModRevision <= lateUntil,
                    User = author.Revision == stored.ModRevision ? author.User : "",
                    Values = () => (previous?.Value ?? default, stored.Value),
                };
        }
    }
}
