using Ballast.Scheduler.Cache;
using Ballast.Scheduler.Framework;

namespace Ballast.Scheduler.Plugins.InterPodAffinity;

/// <summary>The required terms that decide about one pod, with the pods that they count.</summary>
internal sealed class Rules : ICycleData
{
    private readonly PodInfo _pod;
    private readonly Snapshot _snapshot;
    private readonly AdjustedCounts[] _affinity; // pods that match all of the pod's terms, by each term's topology
    private readonly AdjustedCounts[] _antiAffinity; // by term, pods that match it
    private readonly List<(AffinityTerm Term, AdjustedCounts Counts)> _existing; // placed pods that do not want this one near

    public Rules(PodInfo pod, Snapshot snapshot)
    {
        _pod = pod;
        _snapshot = snapshot;
        _affinity =
        [
            .. pod.RequiredAffinity.Select(t => new AdjustedCounts(PodCounts.Matching(snapshot, t.TopologyKey, pod.RequiredAffinity))),
        ];
        _antiAffinity = [.. PodCounts.Alike(snapshot, pod.RequiredAntiAffinity).Select(t => new AdjustedCounts(t.Counts))];
        _existing = [];
        foreach (var (term, counts) in PodCounts.Having(snapshot, snapshot.RequiredAntiAffinity, pod))
            if (counts.Total > 0)
                _existing.Add((term, new(counts)));
    }

    private Rules(Rules other)
    {
        _pod = other._pod;
        _snapshot = other._snapshot;
        _affinity = [.. other._affinity.Select(c => c.Copy())];
        _antiAffinity = [.. other._antiAffinity.Select(c => c.Copy())];
        _existing = [.. other._existing.Select(e => (e.Term, e.Counts.Copy()))];
    }

    public bool IsEmpty => _affinity.Length + _antiAffinity.Length + _existing.Count == 0;

    public bool SatisfiesAffinity(NodeInfo node)
    {
        var found = true;
        foreach (var counts in _affinity)
        {
            if (counts.Counts.DomainOf(node) is not (var domain and >= 0))
                return false;
            found &= counts.InDomain(domain) > 0;
        }
        // The first pod of a group that wants to be together has nobody to join: it may start anywhere.
        return found || (Array.TrueForAll(_affinity, c => c.Total == 0) && PodCounts.MatchesAll(_snapshot, _pod, _pod.RequiredAffinity));
    }

    public bool ViolatesAntiAffinity(NodeInfo node)
    {
        foreach (var counts in _antiAffinity)
            if (counts.Near(node) > 0)
                return true;
        return false;
    }

    public bool ViolatesExisting(NodeInfo node)
    {
        foreach (var (_, counts) in _existing)
            if (counts.Near(node) > 0)
                return true;
        return false;
    }

    /// <summary>As if <paramref name="pods"/> of <paramref name="moved"/>'s kind had come to the node: 1, or -1 if it went.</summary>
    public void Move(PodInfo moved, NodeInfo node, int pods)
    {
        if (_affinity.Length > 0 && PodCounts.MatchesAll(_snapshot, moved, _pod.RequiredAffinity))
            foreach (var counts in _affinity)
                counts.Add(node, pods);
        for (var i = 0; i < _antiAffinity.Length; i++)
            if (PodCounts.MatchesAll(_snapshot, moved, [_pod.RequiredAntiAffinity[i]]))
                _antiAffinity[i].Add(node, pods);
        foreach (var term in moved.RequiredAntiAffinity)
            if (PodCounts.MatchesAll(_snapshot, _pod, [term]))
                Existing(term).Add(node, pods);
    }

    public ICycleData Copy() => new Rules(this);

    private AdjustedCounts Existing(AffinityTerm term)
    {
        foreach (var (known, counts) in _existing)
            if (known.Equals(term))
                return counts;
        var added = new AdjustedCounts(PodCounts.Having(_snapshot, _snapshot.RequiredAntiAffinity, term));
        _existing.Add((term, added));
        return added;
    }
}
