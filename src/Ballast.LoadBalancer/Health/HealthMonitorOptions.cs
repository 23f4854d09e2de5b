namespace Ballast.LoadBalancer.Health;

/// <param name="Interval">Between the starts of two checks of a server.</param>
/// <param name="DrainTimeout">How long a server that is not ready, or off the list, keeps its connections.</param>
internal sealed record HealthMonitorOptions(TimeSpan Interval, TimeSpan DrainTimeout)
{
    public static readonly TimeSpan SlowAnswer = TimeSpan.FromMilliseconds(250);

    /// <summary>A server whose check takes longer gets no new connections. The check goes on.</summary>
    public TimeSpan Timeout => Interval * 0.8;

    /// <summary>
    /// A slower check counts as late. It is not shorter, because on a slow network a server beside this balancer and etcd's leader needs
    /// one round trip, and the others need three.
    /// </summary>
    public TimeSpan InTime => Timeout / 4 > SlowAnswer ? Timeout / 4 : SlowAnswer;
}
