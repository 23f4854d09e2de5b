using Ballast.Admin.Hosts;
using Ballast.Client;
using Ballast.ComponentBase.Waiting;
using k8s.Models;

namespace Ballast.Admin.Rollouts;

/// <summary>
/// Whether a host's kubelet does its job. A Node that is Ready proves nothing: it stays so for 50 s after its kubelet has died. So the
/// process must have stayed up, and have sent a heartbeat of its own.
/// </summary>
/// <param name="api">May read the host's Node and its Lease.</param>
internal sealed class KubeletHealth(Host host, ApiClient api, TimeProvider time)
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(250);

    /// <summary>Those that the Node must no longer be reached at.</summary>
    public IReadOnlyList<string> OldAddresses { get; init; } = [];

    /// <summary>Waits until the Node is Ready, or lacks nothing but a pod network if that is allowed.</summary>
    /// <param name="timeout">How long it may take.</param>
    /// <param name="networkTimeout">How long it waits for a pod network before it does without.</param>
    /// <exception cref="ClusterException">The kubelet does not stay up, or the time is over; says why.</exception>
    public Task<V1Node> WaitAsync(TimeSpan timeout, TimeSpan networkTimeout, CancellationToken cancel) =>
        new DaemonWatch(host.Paths, "kubelet", time).GuardAsync(token => PollAsync(timeout, networkTimeout, token), cancel);

    private async Task<V1Node> PollAsync(TimeSpan timeout, TimeSpan networkTimeout, CancellationToken cancel)
    {
        var poll = new Poll(PollEvery, timeout, time);
        var network = new Poll(PollEvery, networkTimeout, time);
        V1Node? node = null;
        var problem = await poll.UntilHealthyAsync(
            async () =>
            {
                (node, var error) = await LookAsync(cancel);
                var doesWithoutNetwork = node?.LacksPodNetwork == true && network.IsOver;
                return doesWithoutNetwork ? null : error;
            },
            cancel
        );
        if (problem is not null)
            throw new ClusterException($"node {host.Name} was not Ready {poll.Within}: {problem}")
            {
                Hint = $"see the kubelet's log: {new DaemonOutput(host.Paths, "kubelet").Command}; then run the command again",
            };
        return node!;
    }

    /// <returns>The Node, only if the kubelet that runs now vouches for it.</returns>
    private async Task<(V1Node? Node, string? Error)> LookAsync(CancellationToken cancel)
    {
        var watch = new DaemonWatch(host.Paths, "kubelet", time);
        if (await watch.SettleAsync(cancel) is { } failure)
            return (null, $"its kubelet {failure}");
        try
        {
            // A kubelet stamps its Lease by this machine's clock.
            var lease = await api.Resources<V1Lease>().FindAsync("kube-node-lease", host.Name, cancel);
            var node = await api.Resources<V1Node>().FindAsync(null, host.Name, cancel);
            if (node is null)
                return (null, "its kubelet has not registered it");
            if (watch.Process!.StartedAt() is not { } started)
                return (null, "its kubelet has exited");
            if (lease?.Spec?.RenewTime is not { } renewed || renewed < started)
                return (null, "its kubelet sends no heartbeat");
            if (OldAddresses.Contains(node.Status?.Addresses?.FirstOrDefault(a => a.Type == "InternalIP")?.Address))
                return (null, "it has its old address");
            return (node, node.IsReady ? null : node.ReadinessMessage);
        }
        catch (Exception unavailable) when (unavailable.IsApiFailureOrDeadline(cancel))
        {
            // The host's load balancer may be starting.
            return (null, $"the API cannot be asked: {unavailable.ApiMessage}");
        }
    }
}
