using System.Text.Json.Nodes;
using Ballast.Admin;
using Ballast.ApiMachinery.Objects;
using Ballast.Backups.ChangeLogs;
using Ballast.Backups.History;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Backups.Undo.Reading;

/// <summary>What the change log says of the time after the moment to go back to.</summary>
internal sealed class LaterChanges(BackupStore store, PointInTime point, TimeProvider time)
{
    private const string Volumes = "persistentvolumes/";

    /// <summary>Reads a value that is encrypted at rest, given its key in the log. Its result is null if it cannot.</summary>
    public Func<string, ReadOnlyMemory<byte>, CancellationToken, Task<JsonObject?>> Decrypt { get; init; } =
        (_, _, _) => Task.FromResult<JsonObject?>(null);

    /// <summary>Each PersistentVolume that was deleted since, as it was last. Only that tells whether its data went too.</summary>
    /// <param name="missing">The names of those that are known to be gone. The log is waited for until it has their deletions.</param>
    /// <param name="until">A revision after those deletions.</param>
    public async Task<Dictionary<string, ApiObject>> DeletedVolumesAsync(
        ApiResource volumes,
        IReadOnlyCollection<string> missing,
        long until,
        CancellationToken cancel
    )
    {
        var last = new Dictionary<string, ApiObject>();
        var seen = new HashSet<string>();
        var reached = point.Revision;
        var poll = new Poll(TimeSpan.FromSeconds(1), ChangeLog.Lag, time);
        do
        {
            var log = await ChangeLog.OpenAsync(store.Target, point.Backup.Cluster, cancel);
            await foreach (
                var change in After(log, reached, cancel).Where(c => c.IsDelete && c.Key.StartsWith(Volumes, StringComparison.Ordinal))
            )
            {
                var name = change.Key[Volumes.Length..];
                var value = change.Values().Previous;
                seen.Add(name);
                // An earlier deletion of that name says nothing of this one.
                last.Remove(name);
                var document = StoredValue.KeyNameOf(value.Span) is null
                    ? StoredValue.Parse(value)
                    : await Decrypt(change.Key, value, cancel);
                if (document is null)
                    continue;
                document.ResourceVersion = $"{change.PreviousRevision}";
                last[document.Name] = volumes.Of(document);
            }
            reached = log.Segments.Select(segment => segment.Last).Append(reached).Max();
        } while (reached < until && !seen.IsSupersetOf(missing) && await poll.NextAsync(cancel));
        return last;
    }

    /// <summary>Changes made while nobody recorded have the time at which recording went on. They may precede the moment.</summary>
    /// <exception cref="ClusterException">The plan would take one of those back.</exception>
    public async Task RequireDatedAsync(RecoveryTarget to, IReadOnlyList<UndoStep> plan, CancellationToken cancel)
    {
        if (to.Time is null)
            return;
        var undated = await After(point.Log, point.Revision, cancel).TakeWhile(change => change.IsLate).ToListAsync(cancel);
        var keys = undated.Select(change => StoredKey.Of(change.Key)).Select(key => (key?.Resource, key?.Namespace, key?.Name)).ToHashSet();
        if (
            plan.FirstOrDefault(s => s.Action != UndoAction.Skip && keys.Contains((s.Item.Resource.Plural, s.Namespace, s.Item.Id.Name))) is
            { } step
        )
            throw new ClusterException(
                $"{step.Object} changed at an unknown time before {undated[^1].Time:u}, while the change log had no leader, and perhaps before {to}",
                2
            )
            {
                Hint =
                    $"a revision from --to rev:{point.Revision} to --to rev:{undated[^1].Revision}; ballast history shows what is between",
            };
    }

    private IAsyncEnumerable<Change> After(ChangeLog log, long revision, CancellationToken cancel)
    {
        var key = store.RequireKey();
        return log.ReadAsync(segment => segment.Last > revision && key.Opens(segment.Key), newestFirst: false, key, cancel)
            .SelectMany(changes => changes.Where(change => change.Revision > revision));
    }
}
