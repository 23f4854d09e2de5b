using Ballast.ComponentBase.VirtualAddresses;
using Ballast.LoadBalancer.Backends;
using Ballast.LoadBalancer.Health;

namespace Ballast.LoadBalancer.VirtualAddresses;

/// <summary>Whether a balancer should hold the virtual address, by the health of its servers. For the holder's loop alone.</summary>
internal sealed class FrontFitness(IEnumerable<Backend> servers, HealthMonitor health, TimeProvider time)
{
    private readonly ReadinessGrace _grace = new(time);
    private bool _hasReached;
    private bool _hasFaltered;

    public Candidacy Candidacy => new(() => IsFit() ? Fitness.Fit : Fitness.Unfit) { IsPrompt = IsPrompt, ServesItself = ReachesServer };

    private bool ReachesServer() => servers.Any(server => server.Health.State == BackendState.Ready);

    /// <summary>One that has just restarted must be able to take over from the next that does.</summary>
    private bool IsPrompt() => !_hasFaltered || servers.Any(health.IsPrompt);

    private bool IsFit()
    {
        _grace.Tick();
        if (ReachesServer())
        {
            _hasReached = true;
            _grace.Renew();
        }
        else if (_hasReached)
        {
            _hasFaltered = true;
        }
        return _grace.Lasts;
    }
}
