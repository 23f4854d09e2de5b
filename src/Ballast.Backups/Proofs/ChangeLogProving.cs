using System.Security.Cryptography;
using Ballast.Admin;
using Ballast.Backups.ChangeLogs;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Backups.Proofs;

/// <summary>Proves the change log: replayed on the backup before, it must give this one's snapshot.</summary>
internal sealed class ChangeLogProving(BackupStore store, TimeProvider time)
{
    /// <param name="snapshot">The backup's plain file, in a private folder.</param>
    /// <returns>Null if no log leads to it, as to the first backup, or to the one after a gap.</returns>
    public async Task<ChangeLogProof?> RunAsync(Backup backup, string snapshot, CancellationToken cancel)
    {
        if (backup.Key is null || await PredecessorAsync(backup, cancel) is not { } previous)
            return null;
        var replayed = snapshot + ".replayed";
        try
        {
            var start = await PointInTime.OfAsync(store, previous, cancel);
            var point = await start.AdvanceAsync(new(Revision: backup.Revision), cancel);
            await point.SaveAsync(replayed, cancel);
            var actual = Digest(replayed, backup, cancel);
            var expected = Digest(snapshot, backup, cancel);
            actual.SymmetricExceptWith(expected);
            return actual.Count == 0
                ? new(true, $"replayed on {previous.Name}, it gives the same {expected.Count} keys")
                : new(false, $"replayed on {previous.Name}, it gives another {actual.Min(entry => entry.Key)}");
        }
        catch (ClusterException damage) when (damage.Code == PointInTime.DamagedSnapshot)
        {
            // That is a verdict on the earlier backup, which would otherwise pass for proven until it is needed.
            await store.RecordAsync(previous.Name, new(Backup.CurrentVersion, Proven: false, time.GetUtcNow(), damage.Message), cancel);
            return null;
        }
        catch (ClusterException damage) when (SnapshotFile.IsDamage(damage))
        {
            return new(false, damage.Message);
        }
        finally
        {
            File.Delete(replayed);
        }
    }

    private async Task<Backup?> PredecessorAsync(Backup backup, CancellationToken cancel)
    {
        var key = store.RequireKey();
        var earlier = (await store.ListAsync(cancel)).Where(stored => stored.Proven).Select(stored => stored.Backup);
        if (earlier.LastOrDefault(b => b.Cluster == backup.Cluster && key.Opens(b.Key) && b.Revision < backup.Revision) is not { } previous)
            return null;
        var poll = new Poll(TimeSpan.FromSeconds(2), ChangeLog.Lag, time);
        do
        {
            var log = await ChangeLog.OpenAsync(store.Target, backup.Cluster, cancel);
            if (log.Runs.FirstOrDefault(run => run.Last >= backup.Revision) is { } reaching)
                return reaching.Continues(previous) && reaching.KeysBetween(previous.Revision, backup.Revision).All(key.Opens)
                    ? previous
                    : null;
        } while (await poll.NextAsync(cancel));
        return null;
    }

    private static HashSet<(string Key, UInt128 Hash)> Digest(string snapshot, Backup backup, CancellationToken cancel)
    {
        var keys = new LoggedKeys(backup.Prefix!);
        var digest = new HashSet<(string, UInt128)>();
        SnapshotContents
            .Read(snapshot, cancel)
            .VisitEntries(
                (name, entry, _) =>
                {
                    if (keys.Of(name) is { } key)
                        digest.Add((key, LoggedKeys.IsLease(key) ? 0 : BitConverter.ToUInt128(SHA256.HashData(entry.Value.Span))));
                }
            );
        return digest;
    }
}
