using System.Net;
using Ballast.Admin.Hosts;
using Ballast.Admin.LoadBalancers;
using Ballast.Admin.Rollouts;
using Ballast.Client;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Admin.Upgrades;

/// <summary>Whether what starts everything on a host works: its kubelet, or the load balancer in front.</summary>
internal sealed class DaemonHealth(HostTarget target, RolloutScope scope, ApiClient? api, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(250);

    /// <summary>False for a node that has had no pod network before, either.</summary>
    public bool NeedsPodNetwork { get; init; } = true;

    /// <exception cref="ClusterException">It does not stay up, or is not healthy in time.</exception>
    public Task WaitAsync(CancellationToken cancel) =>
        target.IsNode
            ? new KubeletHealth(target.Host, api!, time).WaitAsync(Timeout, NeedsPodNetwork ? TimeSpan.MaxValue : TimeSpan.Zero, cancel)
            : Watch().GuardAsync(WithoutNodeAsync, cancel);

    private DaemonWatch Watch() => new(target.Host.Paths, target.Daemon.Name, time);

    private async Task<bool> WithoutNodeAsync(CancellationToken cancel)
    {
        var poll = new Poll(PollEvery, Timeout, time);
        if (await poll.UntilAsync(() => WorksAsync(cancel), cancel))
            return true;
        throw new ClusterException($"the {target.Daemon.Name} was not healthy {poll.Within}")
        {
            Hint = $"see its log: {new DaemonOutput(target.Host.Paths, target.Daemon.Name).Command}; then run the command again",
        };
    }

    /// <summary>Asks this very load balancer. The API may answer through another one, which is the next to be restarted.</summary>
    private async Task<bool> WorksAsync(CancellationToken cancel)
    {
        if (target.Daemon.Name != HostBalancer.Component)
            return await Watch().SettleAsync(cancel) is null;
        using var http = Readyz.TrustingClient(scope.CaFile);
        var readyz = new Uri($"http://{new IPEndPoint(target.Host.Address, HostBalancer.StatusPort)}/readyz");
        return await Readyz.AnswersAsync(http, readyz, cancel);
    }
}
