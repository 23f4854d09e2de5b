using Ballast.Scheduler.Framework;

namespace Ballast.Scheduler.Cache;

/// <summary>
/// How many pods of some kind there are in each domain of a topology: the nodes with the same value of a label. Kept from one
/// scheduling attempt to the next, so that only the nodes that changed are counted again. Belongs to a <see cref="Snapshot"/>, and is
/// true until that is updated.
/// </summary>
/// <param name="topologyKey">The label.</param>
/// <param name="count">The pods on a node; negative if the node does not take part. Must depend only on the node.</param>
public sealed class DomainCounts(string topologyKey, Func<NodeInfo, int> count)
{
    /// <summary>The number of nodes outside the topology.</summary>
    public const int Outside = -1;

    private readonly Dictionary<string, int> _domains = [];
    private int[] _domainOf = []; // both by node index
    private int[] _onNode = [];
    private int[] _pods = new int[8]; // both by the domain's number
    private int[] _nodes = new int[8];

    /// <summary>The total across all domains.</summary>
    public long Total { get; private set; }

    /// <summary>Numbers of domains are smaller than this.</summary>
    public int Domains => _domains.Count;

    internal long Seen { get; set; }

    internal long LastUsed { get; set; }

    /// <summary>The number of the node's domain, or <see cref="Outside"/>.</summary>
    public int DomainOf(NodeInfo node) => _domainOf[node.Place];

    public int InDomain(int domain) => _pods[domain];

    /// <summary>Whether any node takes part there.</summary>
    public bool HasNodes(int domain) => _nodes[domain] > 0;

    /// <summary>In the node's domain; 0 outside the topology.</summary>
    public int Near(NodeInfo node) => _domainOf[node.Place] is var domain and >= 0 ? _pods[domain] : 0;

    /// <summary>On the node itself.</summary>
    public int On(NodeInfo node) => Math.Max(0, _onNode[node.Place]);

    internal void CountAll(ReadOnlySpan<NodeInfo> nodes)
    {
        _domains.Clear();
        Array.Clear(_pods);
        Array.Clear(_nodes);
        _domainOf = new int[nodes.Length];
        _onNode = new int[nodes.Length];
        Total = 0;
        foreach (var node in nodes)
            Add(node);
    }

    internal void CountAgain(NodeInfo node)
    {
        var domain = _domainOf[node.Place];
        var before = _onNode[node.Place];
        if (domain >= 0 && before >= 0)
        {
            _pods[domain] -= before;
            _nodes[domain]--;
            Total -= before;
        }
        Add(node);
    }

    private void Add(NodeInfo node)
    {
        var domain = node.Labels.TryGetValue(topologyKey, out var value) ? NumberOf(value) : Outside;
        var pods = count(node);
        _domainOf[node.Place] = domain;
        _onNode[node.Place] = pods;
        if (domain < 0 || pods < 0)
            return;
        _pods[domain] += pods;
        _nodes[domain]++;
        Total += pods;
    }

    private int NumberOf(string value)
    {
        if (_domains.TryGetValue(value, out var number))
            return number;
        number = _domains.Count;
        if (number == _pods.Length)
        {
            Array.Resize(ref _pods, 2 * number);
            Array.Resize(ref _nodes, 2 * number);
        }
        _domains.Add(value, number);
        return number;
    }
}
