using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Waiting;

namespace Ballast.Admin.EtcdQuorum;

/// <summary>The process and the data of a host's etcd.</summary>
internal sealed class LocalMember(Host host, TimeProvider time)
{
    private readonly HostPaths _paths = host.Paths;

    public bool HasData => EtcdDataFolders.HasData(_paths.EtcdData);

    /// <summary>Without its manifest the kubelet stops it, and does not start it again.</summary>
    /// <param name="hint">What to try if it does not stop; by default the kubelet's log.</param>
    public async Task StopAsync(string? hint, CancellationToken cancel)
    {
        AtomicFile.Delete(_paths.Manifest("etcd"));
        var poll = new Poll(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(60), time);
        if (!await poll.UntilAsync(() => new HostProcesses(_paths).List().All(p => p.Component != "etcd"), cancel))
            throw new ClusterException($"etcd on {host.Name} did not stop {poll.Within}") { Hint = hint ?? KubeletLogHint };
    }

    /// <exception cref="ClusterException">It does not answer in time, or sees no leader.</exception>
    public async Task AwaitLeaderAsync(CancellationToken cancel, TimeSpan? timeout = null)
    {
        using var etcd = ClusterEtcd.Connect([host], time);
        var poll = new Poll(TimeSpan.FromMilliseconds(250), timeout ?? TimeSpan.FromSeconds(90), time);
        if (!await poll.UntilAsync(async () => await EtcdMembership.AskAsync(etcd, etcd.Endpoints[0], cancel) is { Leader: not 0 }, cancel))
            throw new ClusterException($"etcd on {host.Name} saw no leader {poll.Within}") { Hint = KubeletLogHint };
    }

    public string KubeletLogHint => $"check the kubelet's log: {_paths.LogHint("kubelet")}; then run the command again";

    /// <summary>Data is never deleted, and never used for another member.</summary>
    /// <returns>Where it is now; null if there was none.</returns>
    public string? SetAside()
    {
        if (!HasData)
            return null;
        var aside = EtcdDataFolders.Beside(_paths, $"replaced-{EtcdDataFolders.Moment(time)}");
        EtcdDataFolders.Move(_paths.EtcdData, aside);
        return aside;
    }
}
