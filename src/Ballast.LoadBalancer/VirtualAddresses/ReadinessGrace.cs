using Ballast.ComponentBase.VirtualAddresses.Elections;

namespace Ballast.LoadBalancer.VirtualAddresses;

/// <summary>The time for which a balancer still counts as fit after it has last reached a ready API server.</summary>
/// <remarks>
/// While etcd elects a leader no API server is ready, and some balancer is the first to see them recover. That must not move the address,
/// because a move breaks every connection. Such an election may follow a pause of all hosts, so the pause must not use the time up.
/// </remarks>
internal sealed class ReadinessGrace(TimeProvider time)
{
    private const int Milliseconds = 5000;

    private readonly ElectionClock _clock = new(time);
    private long _lastReady = ElectionClock.Never;

    public bool Lasts => _clock.Since(_lastReady) < Milliseconds;

    /// <summary>To be called in each tick of the election.</summary>
    public void Tick() => _clock.Advance();

    public void Renew() => _lastReady = _clock.Now;

    public void End() => _lastReady = ElectionClock.Never;
}
