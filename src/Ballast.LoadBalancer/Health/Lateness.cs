namespace Ballast.LoadBalancer.Health;

/// <summary>
/// Whether a server's checks and heartbeats are late again and again. One stall, such as an election of etcd, makes one of each late,
/// which is not enough. Two that are in time end it.
/// </summary>
internal sealed class Lateness
{
    private const int Chronic = 5;

    private int _score;

    public bool IsChronic => _score >= Chronic;

    public void Count(bool isLate) => _score = Math.Clamp(_score + (isLate ? 2 : -1), 0, Chronic + 1);
}
