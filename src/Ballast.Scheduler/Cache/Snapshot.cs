using System.Runtime.InteropServices;
using Ballast.Scheduler.Framework;

namespace Ballast.Scheduler.Cache;

/// <summary>The nodes as they were at the start of a scheduling attempt. Read by the scheduling loop only.</summary>
public sealed class Snapshot
{
    // How many pod kinds have cached counts. Most pods resemble recent ones.
    private const int MaxCounts = 128;

    private readonly Dictionary<string, NodeInfo> _byName = [];
    private readonly List<int> _changes = []; // indexes of nodes, in the order they changed
    private readonly Dictionary<(string TopologyKey, object Kind), DomainCounts> _counts = [];
    private NodeInfo[] _nodes = [];
    private long _forgotten; // changes before those in the list
    private long _uses;

    /// <summary>Interleaved by zone.</summary>
    public IReadOnlyList<NodeInfo> Nodes => _nodes;

    /// <summary>Like <see cref="Nodes"/>, for loops.</summary>
    internal ReadOnlySpan<NodeInfo> AllNodes => _nodes;

    /// <summary>Labels of namespaces, for affinity terms that select namespaces.</summary>
    public Func<string, IDictionary<string, string>?> NamespaceLabels { get; init; } = _ => null;

    /// <summary>On how many nodes each image is.</summary>
    public Dictionary<string, int> ImageSpread { get; } = [];

    /// <summary>The affinity terms of placed pods.</summary>
    internal AffinityTerms RequiredAffinity { get; } = new(p => p.RequiredAffinity);

    internal AffinityTerms RequiredAntiAffinity { get; } = new(p => p.RequiredAntiAffinity);

    internal AffinityTerms PreferredAffinity { get; } = new(p => p.PreferredAffinity);

    internal AffinityTerms PreferredAntiAffinity { get; } = new(p => p.PreferredAntiAffinity);

    public NodeInfo? Find(string name) => _byName.GetValueOrDefault(name);

    /// <summary>Pods of some kind by domain.</summary>
    /// <param name="topologyKey">The label whose values are the domains.</param>
    /// <param name="kind">Equal for equal <paramref name="count"/>s.</param>
    /// <param name="count">See <see cref="DomainCounts"/>.</param>
    public DomainCounts CountByDomain(string topologyKey, object kind, Func<NodeInfo, int> count)
    {
        if (!_counts.TryGetValue((topologyKey, kind), out var counts))
        {
            if (_counts.Count == MaxCounts)
                _counts.Remove(_counts.MinBy(c => c.Value.LastUsed).Key);
            _counts[(topologyKey, kind)] = counts = new(topologyKey, count) { Seen = -1 };
        }
        var now = _forgotten + _changes.Count;
        if (counts.Seen < _forgotten)
            counts.CountAll(_nodes);
        else
            foreach (var place in CollectionsMarshal.AsSpan(_changes)[(int)(counts.Seen - _forgotten)..])
                counts.CountAgain(_nodes[place]);
        counts.Seen = now;
        counts.LastUsed = ++_uses;
        return counts;
    }

    /// <summary>Forces a full recount, after a change outside any node.</summary>
    internal void ForgetCounts() => _counts.Clear();

    /// <summary>Takes over <paramref name="changed"/> nodes (null: gone), which this snapshot owns from now on.</summary>
    internal void Update(IEnumerable<(string Name, NodeInfo? Node)> changed)
    {
        var reorder = false;
        foreach (var (name, node) in changed)
        {
            var before = _byName.GetValueOrDefault(name);
            if (!ReferenceEquals(before?.Images, node?.Images))
            {
                CountImages(before, -1);
                CountImages(node, 1);
            }
            CountTerms(before, -1);
            CountTerms(node, 1);
            if (node is null)
                _byName.Remove(name);
            else
                _byName[name] = node;
            if (before is null || node is null || (!ReferenceEquals(before.Labels, node.Labels) && ZoneOf(before) != ZoneOf(node)))
                reorder = true;
            else
            {
                node.Place = before.Place;
                _nodes[node.Place] = node;
                _changes.Add(node.Place);
            }
        }
        if (reorder)
            Reorder();
        else if (_changes.Count > Math.Max(1024, _nodes.Length))
            ForgetChanges();
    }

    private void Reorder()
    {
        _nodes = InterleaveZones();
        for (var i = 0; i < _nodes.Length; i++)
            _nodes[i].Place = i;
        ForgetChanges();
    }

    private void ForgetChanges()
    {
        _forgotten += _changes.Count + 1;
        _changes.Clear();
    }

    private void CountTerms(NodeInfo? node, int sign)
    {
        if (node is null or { PodsWithAffinity: 0 })
            return;
        RequiredAffinity.Count(node, sign);
        RequiredAntiAffinity.Count(node, sign);
        PreferredAffinity.Count(node, sign);
        PreferredAntiAffinity.Count(node, sign);
    }

    private void CountImages(NodeInfo? node, int sign)
    {
        foreach (var image in node?.Images.Keys ?? [])
            if ((ImageSpread[image] = ImageSpread.GetValueOrDefault(image) + sign) == 0)
                ImageSpread.Remove(image);
    }

    private NodeInfo[] InterleaveZones()
    {
        var zones = _byName
            .Values.GroupBy(ZoneOf)
            .OrderBy(z => z.Key, StringComparer.Ordinal)
            .Select(z => z.OrderBy(n => n.Name, StringComparer.Ordinal).ToArray())
            .ToArray();
        var rounds = zones.Length == 0 ? 0 : zones.Max(z => z.Length);
        return [.. Enumerable.Range(0, rounds).SelectMany(i => zones.Where(z => i < z.Length).Select(z => z[i]))];
    }

    private static string ZoneOf(NodeInfo node) =>
        node.Labels.TryGetValue("topology.kubernetes.io/region", out var region)
        | node.Labels.TryGetValue("topology.kubernetes.io/zone", out var zone)
            ? $"{region}/{zone}"
            : "";
}
