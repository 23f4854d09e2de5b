using Ballast.Admin.Hosts;
using Ballast.Client;
using Ballast.ComponentBase.Waiting;
using k8s.Autorest;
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
        new DaemonWatch(host.Paths, "kubelet", time).GuardAsync(
            async token =>
            {
                var poll = new Poll(PollEvery, timeout, time);
                var network = new Poll(PollEvery, networkTimeout, time);
                while (true)
                {
                    var (node, error) = await LookAsync(token);
                    if (error is null || (node?.LacksPodNetwork == true && network.IsOver))
                        return node!;
                    if (!await poll.NextAsync(token))
                        throw new ClusterException($"node {host.Name} was not Ready {poll.Within}: {error}")
                        {
                            Hint = $"see the kubelet's log: {new DaemonOutput(host.Paths, "kubelet").Command}; then run the command again",
                        };
                }
            },
            cancel
        );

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
            return node is null ? (null, "its kubelet has not registered it")
                : watch.Process!.StartedAt() is not { } started ? (null, "its kubelet has exited")
                : !(lease?.Spec?.RenewTime >= started) ? (null, "its kubelet sends no heartbeat")
                : OldAddresses.Contains(node.Status?.Addresses?.FirstOrDefault(a => a.Type == "InternalIP")?.Address)
                    ? (null, "it has its old address")
                : (node, node.IsReady ? null : node.ReadinessMessage);
        }
        catch (Exception silent)
            when (silent is HttpRequestException or HttpOperationException or IOException or OperationCanceledException
                && !cancel.IsCancellationRequested
            )
        {
            // The host's load balancer may be starting.
            return (null, $"the API cannot be asked: {silent.ApiMessage}");
        }
    }
}
