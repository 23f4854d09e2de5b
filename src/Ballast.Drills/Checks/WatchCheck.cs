using Ballast.Drills.Recordings;

namespace Ballast.Drills.Checks;

/// <summary>
/// A watcher gets every change once and in order. A change is known to have happened if it was acknowledged, or if any watcher got it. So
/// an event that one server made up is a gap for the watchers of the others. A relist skips changes, so it needs an excuse.
/// </summary>
internal sealed class WatchCheck
{
    private readonly Recording _seen;
    private readonly Dictionary<long, object> _evidence = [];
    private readonly SortedSet<long> _changes;

    public WatchCheck(Recording seen)
    {
        foreach (var write in seen.Ledger.Concat(seen.LeaderWrites))
            _evidence.TryAdd(write.Version, write);
        foreach (var change in seen.Sightings.Where(s => s.IsChange))
            _evidence.TryAdd(change.Version, change);
        _seen = seen;
        _changes = [.. _evidence.Keys];
    }

    public IEnumerable<Breach> Breaches() =>
        _seen.Sightings.GroupBy(s => s.Watcher).SelectMany(all => all.Zip(all.Skip(1), Between).Append(AtTheEnd(all))).OfType<Breach>();

    private Breach? Between(Sighting before, Sighting next)
    {
        var complete = next.IsChange ? next.Version - 1 : next.Version;
        if (complete < before.Version)
            return Of($"{next.Watcher} went back in time, or got a change twice", before, next);
        if (next.Items is { } items)
            return OfRelist(before, next, items);
        return complete > before.Version && _changes.GetViewBetween(before.Version + 1, complete).Min is > 0 and var missed
            ? Of($"{next.Watcher} missed a change", before, _evidence[missed], next)
            : null;
    }

    private Breach? OfRelist(Sighting before, Sighting list, IReadOnlySet<long> items)
    {
        if (_seen.RelistsExcusedAt is not { } excused || list.At < excused)
            return Of($"{list.Watcher} could not resume its watch, although no history was lost", before, list);
        return _seen.Ledger.FirstOrDefault(w => w.Version <= list.Version && !items.Contains(w.Version) && !_seen.IsUndone(w)) is { } absent
            ? Of($"{list.Watcher} got a list without {absent.Name}", absent, list)
            : null;
    }

    private Breach? AtTheEnd(IGrouping<string, Sighting> watcher)
    {
        if (_seen.Stored is null)
            return null;
        if (_seen.Ledger.MaxBy(w => w.Version) is { } last && last.Version > watcher.Last().Version)
            return Of($"{watcher.Key} never caught up", watcher.Last(), last);
        return _seen.Undone is { } undone && !watcher.Any(s => s.Items is not null && s.At > undone.To)
            ? Of($"{watcher.Key} was not told to list again after the restore", watcher.Last())
            : null;
    }

    private static Breach Of(string reason, params object[] window) =>
        new(Guarantees.Watches, reason, [.. window.Select(line => $"{line}")]);
}
