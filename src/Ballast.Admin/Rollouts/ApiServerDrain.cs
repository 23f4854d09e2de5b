using System.Net;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Admin.Rollouts;

/// <summary>
/// As with kubeadm, a machine's API server knows only the member beside it, and would fail its clients while that is defragmented or
/// restarted. So it is stopped gracefully first. The kubelet starts it again at once, but it is not ready before its member answers.
/// </summary>
internal sealed class ApiServerDrain(Host host, TimeProvider time)
{
    private const string Component = "kube-apiserver";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(100);

    /// <summary>A server that has not been ready for this long has sent its clients away, or has none.</summary>
    private static readonly TimeSpan UntilDeserted = TimeSpan.FromSeconds(10);

    private bool IsNeeded =>
        HostIdentity.IsControlPlane(host.Paths)
        && ManifestDifference.FlagOf(ManifestDifference.Read(host.Paths.Manifest(Component)), "etcd-servers")
            == ClusterEtcd.ClientUrlOf(host).OriginalString;

    /// <exception cref="ClusterException">Its clients would have nowhere to go.</exception>
    public async Task RequireStandbyAsync(IEnumerable<MemberStatus> members, CancellationToken cancel)
    {
        if (!IsNeeded)
            return;
        var others = members.Where(m => m.PeerUrl != ClusterEtcd.PeerUrlOf(host)).Select(m => new Uri(m.ClientUrl).Host);
        if (!await IsAnyReadyAsync(others, cancel))
            throw new ClusterException("no other API server is ready");
    }

    /// <summary>Stops the server if it is ready, and another of <paramref name="servers"/> can take its clients.</summary>
    public async Task<bool> TryStopAsync(IEnumerable<IPAddress> servers, CancellationToken cancel)
    {
        var others = servers.Where(a => !a.Equals(host.Address)).Select(a => new UriBuilder("https", a.ToString()).Host).ToList();
        // An interrupted run may have signalled it already, and a second signal would end it at once.
        if (others.Count == 0 || !IsNeeded || !await UntilReadyAsync(UntilDeserted, cancel) || !await IsAnyReadyAsync(others, cancel))
            return false;
        await StopAsync(cancel);
        return true;
    }

    /// <summary>Returns once the server has exited.</summary>
    public async Task StopAsync(CancellationToken cancel)
    {
        if (!IsNeeded)
            return;
        var processes = new HostProcesses(host.Paths);
        var running = processes.List().Where(p => p.Component == Component).Select(p => p.Id).ToList();
        processes.Signal(Component, ComponentSignal.Stop);
        var poll = new Poll(PollEvery, Timeout, time);
        if (!await poll.UntilAsync(() => running.TrueForAll(id => HostProcess.StateOf(id) == "not running"), cancel))
            throw new ClusterException($"the API server did not stop {poll.Within}");
    }

    /// <summary>The next host looks for a ready server itself, so a timeout is no error.</summary>
    public async Task BackAsync(CancellationToken cancel)
    {
        if (IsNeeded)
            await UntilReadyAsync(Timeout, cancel);
    }

    private Task<bool> UntilReadyAsync(TimeSpan within, CancellationToken cancel) =>
        new Poll(PollEvery * 5, within, time).UntilAsync(() => IsReadyAsync(ClusterEtcd.ClientUrlOf(host).Host, cancel), cancel);

    private async Task<bool> IsAnyReadyAsync(IEnumerable<string> addresses, CancellationToken cancel) =>
        (await Task.WhenAll(addresses.Select(address => IsReadyAsync(address, cancel)))).Contains(true);

    /// <param name="address">As in a URL.</param>
    private async Task<bool> IsReadyAsync(string address, CancellationToken cancel)
    {
        using var http = Readyz.TrustingClient(host.Paths.Pki("ca.crt"));
        return await Readyz.AnswersAsync(http, new Uri($"https://{address}:{ApiServerPort.On(host.Paths)}/readyz"), cancel);
    }
}
