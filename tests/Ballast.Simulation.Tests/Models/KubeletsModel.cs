using Ballast.Client.Fencing;
using Ballast.Client.Nodes;
using Ballast.Simulation.Tests.Networking;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Models;

/// <summary>A process's questions to kubelets. As over HTTP/1.1, one that waits holds no other up.</summary>
internal sealed class KubeletsModel(Process caller) : IKubelets
{
    private const double Timeout = 9;

    public Task<bool> ProbeAsync(KubeletAddress node, TimeSpan timeout, CancellationToken cancel) =>
        Probes.ReachesAsync(caller, HostOf(node), timeout, cancel);

    public Task<bool?> ReachesAsync(KubeletAddress prober, KubeletAddress node, CancellationToken cancel) =>
        AskAsync(prober, (kubelet, token) => Probes.ReachesAsync(kubelet, HostOf(node), KubeletClient.IndirectProbeTimeout, token), cancel);

    /// <summary>These kubelets run no pods that could fail.</summary>
    public async Task<ServingPods?> ServingPodsAsync(KubeletAddress node, CancellationToken cancel) =>
        await AskAsync(node, (_, _) => Task.FromResult(true), cancel) is null ? null : new(Uids: null);

    public Task<bool?> RequestPermitAsync(KubeletAddress peer, CancellationToken cancel) =>
        AskAsync(peer, (kubelet, _) => Task.FromResult(((PermitGrants)kubelet.Listener!).Grant(caller.Host.Name)), cancel);

    public Task<TimeSpan?> SinceGrantedAsync(KubeletAddress peer, string node, bool withdraw, CancellationToken cancel) =>
        AskAsync(peer, (kubelet, _) => Task.FromResult(((PermitGrants)kubelet.Listener!).SinceGranted(node, withdraw)), cancel);

    private Host HostOf(KubeletAddress node) => caller.World.Network.HostAt(node.Endpoint.Address);

    private async Task<T?> AskAsync<T>(KubeletAddress node, Func<Process, CancellationToken, Task<T>> serve, CancellationToken cancel)
        where T : struct
    {
        if (HostOf(node).Find(Worker.Service) is not { Listener: not null } kubelet)
        {
            await caller.DelayAsync(caller.World.Network.Connects(caller.Host, HostOf(node)) ? 0.002 : Timeout, cancel);
            return null;
        }
        var connection = new Connection(caller, kubelet);
        var answer = connection
            .CallAsync(token => serve(kubelet, token), cancel)
            .WaitAsync(TimeSpan.FromSeconds(Timeout), caller, CancellationToken.None);
        await ((Task)answer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        connection.Close();
        cancel.ThrowIfCancellationRequested();
        return answer.IsCompletedSuccessfully ? answer.Result : null;
    }
}
