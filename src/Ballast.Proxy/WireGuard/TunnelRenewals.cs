namespace Ballast.Proxy.WireGuard;

/// <summary>What is known of the session with a peer whose path is down.</summary>
internal enum Handshake
{
    None,

    /// <summary>It says nothing about the present.</summary>
    BeforeOutage,
    SinceOutage,
}

/// <summary>
/// Decides when a tunnel is set up anew: once, after it has been down for some seconds although its node is not lost. That ends a
/// session which only one end has, and the next handshake shows whether the port is open.
/// </summary>
internal sealed class TunnelRenewals(TimeProvider time)
{
    /// <summary>Handshakes that cross are one cause, so the two ends must not renew together.</summary>
    private static readonly TimeSpan[] Delays = [TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(6)];

    private static readonly TimeSpan HandshakeTime = TimeSpan.FromSeconds(3);

    /// <summary>A renewal costs the packets under way. A network that is slow now and then must not cause one each time.</summary>
    private static readonly TimeSpan BetweenRenewals = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new(); // Guards the two below.
    private readonly Dictionary<string, long> _renewedAt = [];
    private readonly Dictionary<string, Outage> _outages = [];

    private enum Step
    {
        Waiting,
        Renewed,
        Checked,
    }

    /// <summary>Call it once a second.</summary>
    /// <param name="unreachable">The nodes whose path is down, and that are not lost.</param>
    /// <param name="goesFirst">Whether this end renews before that node does.</param>
    /// <returns>Whether a sync has something to do.</returns>
    public bool Look(IReadOnlyList<string> unreachable, Func<string, bool> goesFirst)
    {
        lock (_lock)
        {
            foreach (var node in _outages.Keys.Except(unreachable).ToList())
                _outages.Remove(node);
            foreach (var (node, _) in _renewedAt.Where(renewal => time.GetElapsedTime(renewal.Value) >= BetweenRenewals).ToList())
                _renewedAt.Remove(node);
            foreach (var node in unreachable.Where(node => !_outages.ContainsKey(node) && !_renewedAt.ContainsKey(node)))
                _outages[node] = new(Step.Waiting, time.GetTimestamp(), Delays[goesFirst(node) ? 0 : 1]);
            return _outages.Values.Any(IsDue);
        }
    }

    /// <summary>For a sync that has just read the device.</summary>
    /// <returns>The nodes whose tunnels it must renew.</returns>
    public List<string> TakeDue()
    {
        lock (_lock)
        {
            var due = _outages.Where(outage => IsDue(outage.Value)).ToList();
            foreach (var (node, outage) in due)
                _outages[node] = new(outage.Step + 1, time.GetTimestamp(), HandshakeTime);
            List<string> renewed = [.. due.Where(outage => outage.Value.Step == Step.Waiting).Select(outage => outage.Key)];
            foreach (var node in renewed)
                _renewedAt[node] = time.GetTimestamp();
            return renewed;
        }
    }

    /// <summary>Whether the device has been read since the renewal.</summary>
    public bool HasChecked(string node)
    {
        lock (_lock)
            return _outages.GetValueOrDefault(node)?.Step == Step.Checked;
    }

    private bool IsDue(Outage outage) => outage.Step != Step.Checked && time.GetElapsedTime(outage.Since) >= outage.Delay;

    private sealed record Outage(Step Step, long Since, TimeSpan Delay);
}
