using k8s.Models;

namespace Ballast.ControllerManager.Nodes;

/// <summary>
/// How long ago each node last sent a heartbeat, by this process's monotonic clock: node clocks are never used. Only time during which this
/// process was listening counts, so after a pause of the process or its host, nodes can report before they are judged.
/// </summary>
/// <param name="grace">At most half of it is counted between two passes.</param>
internal sealed class NodeHealth(TimeProvider time, TimeSpan grace)
{
    // Fewer are nodes with troubles of their own, which must not hide the death of another.
    private const int SmallestHerd = 10;
    private const double SmallestHerdShare = 0.05;

    private readonly Dictionary<string, Seen> _seen = [];

    private TimeSpan _listened;
    private long _last = time.GetTimestamp();

    /// <summary>
    /// Three times as long while many late nodes have just returned, as after an outage of the API. The others may be waiting to connect,
    /// and marking them would add to the load that keeps them away.
    /// </summary>
    public TimeSpan GracePeriod { get; private set; }

    /// <summary>Whether so many nodes have one cause for being late.</summary>
    public static bool IsHerd(int count, int of) => count >= Math.Max(SmallestHerd, SmallestHerdShare * of);

    /// <summary>Begins a pass over all nodes.</summary>
    public void Listen()
    {
        var now = time.GetTimestamp();
        var pause = time.GetElapsedTime(_last, now);
        _listened += pause < grace / 2 ? pause : grace / 2;
        _last = now;
        var returned = _seen.Values.Count(seen => _listened - seen.ReturnedAt < grace);
        GracePeriod = IsHerd(returned, _seen.Count) ? 3 * grace : grace;
    }

    /// <summary>Notes what the node and its lease show now.</summary>
    public void Observe(V1Node node, V1Lease? lease)
    {
        var renewed = lease?.Spec?.RenewTime;
        if (!_seen.TryGetValue(node.Metadata.Name, out var seen) || seen.Uid != node.Metadata.Uid)
        {
            seen = new Seen(node.Metadata.Uid, renewed, Heartbeat(node), At: _listened);
        }
        else if (renewed != seen.Renewed || seen.Heartbeat != Heartbeat(node))
        {
            var returnedAt = seen.IsLate ? _listened : seen.ReturnedAt;
            seen = new Seen(seen.Uid, renewed, Heartbeat(node), At: _listened) { ReturnedAt = returnedAt };
        }
        else if (TimeSinceHeartbeat(node) > 1.2 * LeaseObserver.PeriodOf(lease?.Spec))
        {
            seen = seen with { IsLate = true };
        }
        _seen[node.Metadata.Name] = seen;
    }

    /// <summary>Notes the lease of an observed node as the API has it. True if that is a new sign of life.</summary>
    public bool Confirm(V1Node node, V1Lease? lease)
    {
        var seen = _seen[node.Metadata.Name];
        if (lease?.Spec?.RenewTime is not { } renewed || renewed == seen.Renewed || renewed == seen.Confirmed)
            return false;
        _seen[node.Metadata.Name] = seen with { Confirmed = renewed, At = _listened };
        return true;
    }

    /// <summary>How long ago the node last showed a sign of life.</summary>
    public TimeSpan TimeSinceHeartbeat(V1Node node) =>
        _seen.TryGetValue(node.Metadata.Name, out var seen) ? _listened - seen.At : TimeSpan.Zero;

    public void Forget(string node) => _seen.Remove(node);

    /// <summary>The kubelet writes it; our own writes leave it as it is. Other conditions may be other programs'.</summary>
    private static DateTime? Heartbeat(V1Node node) => node.Condition("Ready")?.LastHeartbeatTime;

    private sealed record Seen(string Uid, DateTime? Renewed, DateTime? Heartbeat, TimeSpan At, DateTime? Confirmed = null)
    {
        /// <summary>It has missed a heartbeat.</summary>
        public bool IsLate { get; init; }

        /// <summary>When it last stopped being late.</summary>
        public TimeSpan? ReturnedAt { get; init; }
    }
}
