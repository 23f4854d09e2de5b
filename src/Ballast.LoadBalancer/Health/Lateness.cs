namespace Ballast.LoadBalancer.Health;

/// <summary>
/// Whether a server's checks and heartbeats are late again and again. Each late one adds 2 to a score of at most 6, and each that is in
/// time takes 1 away. One stall, such as an election of etcd, makes a check and a heartbeat late: that is 4, and not chronic yet.
/// </summary>
internal sealed class Lateness
{
    private const int Chronic = 5;

    private int _score;

    public bool IsChronic => _score >= Chronic;

    public void Count(bool isLate) => _score = Math.Clamp(_score + (isLate ? 2 : -1), 0, Chronic + 1);
}
