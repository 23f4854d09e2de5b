using System.Collections.Concurrent;
using Ballast.Scheduler.Framework;

namespace Ballast.Scheduler.Queue;

/// <summary>
/// Pods that wait for their victims to leave a node, by node: others must not take the room that was made for them. Thread-safe.
/// </summary>
public sealed class Nominator
{
    private readonly Lock _lock = new(); // guards writes, and the second map
    private readonly ConcurrentDictionary<string, PodInfo[]> _byNode = []; // read for every node that is looked at
    private readonly Dictionary<string, string> _nodeOf = [];
    private volatile int _count;

    public bool IsEmpty => _count == 0;

    public void Nominate(PodInfo pod, string nodeName)
    {
        lock (_lock)
        {
            Withdraw(pod.Uid);
            _nodeOf[pod.Uid] = nodeName;
            _byNode[nodeName] = [.. On(nodeName), pod];
            _count = _nodeOf.Count;
        }
    }

    public void Withdraw(string uid)
    {
        lock (_lock)
        {
            if (!_nodeOf.Remove(uid, out var node))
                return;
            _byNode[node] = [.. On(node).Where(p => p.Uid != uid)];
            if (On(node).Count == 0)
                _byNode.TryRemove(node, out _);
            _count = _nodeOf.Count;
        }
    }

    public IReadOnlyList<PodInfo> On(string nodeName) => _byNode.GetValueOrDefault(nodeName, []);

    public string? NodeOf(string uid)
    {
        lock (_lock)
            return _nodeOf.GetValueOrDefault(uid);
    }
}
