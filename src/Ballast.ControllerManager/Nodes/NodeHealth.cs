using k8s.Models;

namespace Ballast.ControllerManager.Nodes;

/// <summary>
/// How long each node has been silent, by this process's monotonic clock: node clocks are never used. Only time during which this process
/// was listening counts, so after a pause of the process or its host, nodes can report before they are judged.
/// </summary>
/// <param name="longestPause">The most time that is counted between two passes.</param>
internal sealed class NodeHealth(TimeProvider time, TimeSpan longestPause)
{
    private readonly Dictionary<string, Seen> _seen = [];

    private TimeSpan _listened;
    private long _last = time.GetTimestamp();

    /// <summary>Begins a pass over all nodes.</summary>
    public void Listen()
    {
        var now = time.GetTimestamp();
        var pause = time.GetElapsedTime(_last, now);
        _listened += pause < longestPause ? pause : longestPause;
        _last = now;
    }

    /// <summary>Notes what the node and its lease show now.</summary>
    public void Observe(V1Node node, V1Lease? lease)
    {
        var renewed = lease?.Spec?.RenewTime;
        if (!_seen.TryGetValue(node.Metadata.Name, out var seen) || seen.Uid != node.Metadata.Uid)
            seen = new(node.Metadata.Uid, renewed, Heartbeat(node), _listened);
        else if (renewed != seen.Renewed || seen.Heartbeat != Heartbeat(node))
            seen = new(seen.Uid, renewed, Heartbeat(node), _listened);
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
    public TimeSpan SilenceOf(V1Node node) => _seen.TryGetValue(node.Metadata.Name, out var seen) ? _listened - seen.At : TimeSpan.Zero;

    public void Forget(string node) => _seen.Remove(node);

    /// <summary>The kubelet writes it; our own writes leave it as it is. Other conditions may be other programs'.</summary>
    private static DateTime? Heartbeat(V1Node node) => node.Condition("Ready")?.LastHeartbeatTime;

    private sealed record Seen(string Uid, DateTime? Renewed, DateTime? Heartbeat, TimeSpan At, DateTime? Confirmed = null);
}
