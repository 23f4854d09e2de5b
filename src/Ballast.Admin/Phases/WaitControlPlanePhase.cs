using System.Net;
using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Admin.Phases;

/// <summary>
/// Waits until this host's API server answers <c>/readyz</c> and its load balancer runs. It waits for the endpoint only if that is the
/// virtual address: another balancer may need credentials that exist only after <c>init</c>, and the later phases go through the host's.
/// </summary>
public sealed class WaitControlPlanePhase : IPhase
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(200);

    public string Name => "wait-control-plane";

    public string Title => "Wait for the API server";

    public IEnumerable<string> Writes(PhaseContext context) => [];

    public async Task<string> RunAsync(PhaseContext context, CancellationToken cancel)
    {
        using var http = Readyz.TrustingClient(context.Paths.Pki("ca.crt"));
        var poll = new Poll(PollEvery, context.Timeout, context.Time);
        context.Waiting = $"kube-apiserver@{context.Host.Name}";
        var local = $"https://{new IPEndPoint(context.Host.Address, context.Cluster.ApiPort)}";
        await ReadyAsync(local, $"check its log below {context.Paths.Logs}/pods, and the kubelet's: {context.Paths.LogHint("kubelet")}");
        await context.BalancerAsync(cancel);
        if (context.Cluster.VirtualAddress is { } vip)
            await ReadyAsync(
                $"https://{new IPEndPoint(vip, context.Cluster.ApiPort)}",
                $"check the log of the load balancer, which holds the virtual address, below {context.Paths.Logs}/pods"
            );
        // A caller that provisions all hosts waits for the endpoint once.
        if (context.Neighbours is null && await ProblemAsync(context.Cluster.Server) is { } reason)
            context.Steps.Warn(
                $"{context.Cluster.Server} does not lead to the API yet ({reason}): admin.conf and join work once it forwards to {local}"
            );
        return local;

        async Task ReadyAsync(string server, string hint)
        {
            var problem = await poll.UntilHealthyAsync(() => ProblemAsync(server), cancel);
            if (problem is not null)
                throw new ClusterException($"{server}/readyz did not answer {poll.Within}: {problem}") { Hint = hint };
        }

        Task<string?> ProblemAsync(string server) => Readyz.ProblemAsync(http, new Uri($"{server}/readyz"), cancel);
    }
}
