using Ballast.Admin.EtcdQuorum;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Admin.Phases;

/// <summary>Waits for the member of a host that has no API server to show that it works.</summary>
public sealed class WaitEtcdPhase : IPhase
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(200);

    public string Name => "wait-etcd";

    public string Title => "Wait for etcd";

    public IEnumerable<string> Writes(PhaseContext context) => [];

    public async Task<string> RunAsync(PhaseContext context, CancellationToken cancel)
    {
        using var etcd = ClusterEtcd.Connect([context.Host], context.Time);
        var poll = new Poll(PollEvery, context.Timeout, context.Time);
        var url = ClusterEtcd.ClientUrlOf(context.Host);
        if (await poll.UntilAsync(async () => await EtcdMembership.AskAsync(etcd, url, cancel) is { Leader: not 0 }, cancel))
            return url.OriginalString;
        throw new ClusterException($"the etcd of {context.Host.Name} has no leader {poll.Within}")
        {
            Hint = $"check its log below {context.Paths.Logs}/pods, and {context.Paths.LogHint("kubelet")}",
        };
    }
}
