using Ballast.Admin.Bird;
using Ballast.Admin.Rollouts;
using Ballast.Client;

namespace Ballast.Admin.Phases;

/// <summary>Waits until the kubelet stays up, and has made its Node Ready. Fails if a component does not stay up.</summary>
internal sealed class WaitNodePhase : IPhase
{
    /// <summary>A runtime that the machine had before may get its network from an add-on that is not installed yet.</summary>
    private static readonly TimeSpan ForeignNetworkTimeout = TimeSpan.FromSeconds(20);

    public string Name => "wait-node";

    public string Title => "Wait for the node";

    public IEnumerable<string> Writes(PhaseContext context) => [];

    public async Task<string> RunAsync(PhaseContext context, CancellationToken cancel)
    {
        // A caller that provisions all hosts waits for their nodes at once.
        if (context.Neighbours is not null)
            return "";
        if (context.Settings.KubeletArguments.Contains(new("register-node", "false")))
            return "skipped: register-node is false";
        using var api = ClientFactory.Create(context.Paths.Kubeconfig("kubelet.conf"), "ballast");
        var node = await new KubeletHealth(context.Host, api, context.Time).WaitAsync(context.Timeout, NetworkTimeout(context), cancel);
        await CrashingComponents.RefuseAsync(context.Host, context.Time, cancel);
        await AwaitBgpAsync(context, cancel);
        if (node.IsReady)
            return $"{context.Host.Name} is Ready";
        context.Steps.Warn($"node {context.Host.Name} stays NotReady until a pod network is installed");
        return $"{context.Host.Name} is registered";
    }

    /// <summary>A router that is down must not keep a host from joining, if that has another.</summary>
    private static async Task AwaitBgpAsync(PhaseContext context, CancellationToken cancel)
    {
        var bird = new HostBird(context.Paths);
        var sessions = bird.IsSetUp ? await bird.AwaitSessionsAsync(peers: null, context.Time, cancel) : [];
        if (HostBird.ProblemOf(sessions) is not { } problem)
            return;
        if (!sessions.Any(session => session.IsEstablished))
            throw new ClusterException(problem)
            {
                Hint = $"check that the router has {context.Host.Address} as a neighbor, then run the same command again",
            };
        context.Steps.Warn(problem);
    }

    private static TimeSpan NetworkTimeout(PhaseContext context) =>
        context.Cluster.PodNetworkDisabled || context.Settings.KubeletArguments.Contains(new("default-pod-network", "false"))
            ? TimeSpan.Zero
        : context.Settings.KubeletArguments.Any(a => a.Key == "container-runtime-endpoint") ? ForeignNetworkTimeout
        : TimeSpan.MaxValue;
}
