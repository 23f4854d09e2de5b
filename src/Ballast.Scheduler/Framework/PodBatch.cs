namespace Ballast.Scheduler.Framework;

/// <summary>
/// Consecutive pods that no <see cref="INodeLocalPlugin"/> can tell apart, such as the pods of one Job. They share those plugins' results
/// for every node that has not changed. The aim is that of KEP-5598, but each decision stays what it would be without a batch.
/// </summary>
internal sealed class PodBatch
{
    private PodInfo? _last;
    private long _number;

    /// <summary>Adds the pod to the batch, or starts a new batch with it.</summary>
    public void Next(PodInfo pod)
    {
        if (_last is null || !AreAlike(_last, pod))
            _number++;
        _last = pod;
    }

    private static bool AreAlike(PodInfo a, PodInfo b) =>
        a.NodeName == b.NodeName
        && AreAlike(a.Requests, b.Requests)
        && AreAlike(a.NonZeroRequests, b.NonZeroRequests)
        && (a.Pod.Spec.Tolerations ?? []).SequenceEqual(b.Pod.Spec.Tolerations ?? []);

    // Extended resources can come from devices, which change while their node stays the same.
    private static bool AreAlike(Resources a, Resources b) =>
        (a.MilliCpu, a.Memory, a.EphemeralStorage) == (b.MilliCpu, b.Memory, b.EphemeralStorage) && (a.Scalars ?? b.Scalars) is null;

    /// <summary>One result for each node of the snapshot. It lasts until the batch ends or the snapshot replaces the node.</summary>
    public sealed class Results<T>(PodBatch batch)
    {
        private (NodeInfo? Node, long Batch, T Value)[] _byPlace = [];

        public bool TryGet(NodeInfo node, out T value)
        {
            var known = node.Place < _byPlace.Length ? _byPlace[node.Place] : default;
            value = known.Value;
            return known.Node == node && known.Batch == batch._number;
        }

        public T Set(NodeInfo node, T value)
        {
            if (node.Place >= _byPlace.Length)
                Array.Resize(ref _byPlace, 2 * node.Place + 1);
            _byPlace[node.Place] = (node, batch._number, value);
            return value;
        }
    }
}
