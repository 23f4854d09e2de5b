using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.ComponentBase.Waiting;
using Ballast.Etcd;

namespace Ballast.Admin.EtcdQuorum;

/// <summary>Moves a host's member to the etcd that is installed there, by a restart while all other members are healthy.</summary>
/// <param name="connect">Makes a client of every member.</param>
internal sealed class MemberUpgrade(Func<EtcdClient> connect, Host host, TimeProvider time)
{
    private static readonly Version WithoutV2 = new(3, 6);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(250);

    /// <summary>The version that a restart would bring; null if it runs already, or the host has no member that answers.</summary>
    /// <exception cref="ClusterException">The member must not be restarted with what is installed.</exception>
    public async Task<string?> PendingAsync(CancellationToken cancel)
    {
        if (!File.Exists(host.Paths.Manifest("etcd")))
            return null;
        var installed = await InstalledEtcd.OnAsync(host, cancel);
        var members = await MembersAsync(cancel);
        var running = members.FirstOrDefault(IsOwn)?.Version;
        if (running == installed.Version)
            return null;
        installed.RequireFits(host, members);
        if (EtcdVersions.Parse(installed.Version) >= WithoutV2 && !(EtcdVersions.Parse(running ?? "") >= WithoutV2))
            RefuseV2Requests(installed.Version);
        return running is { Length: > 0 } ? installed.Version : null;
    }

    private void RefuseV2Requests(string version)
    {
        var pod = ManifestDifference.Read(host.Paths.Manifest("etcd"));
        if (
            WriteAheadLog.HasV2Requests(
                ManifestDifference.FlagOf(pod, "data-dir") ?? host.Paths.EtcdData,
                ManifestDifference.FlagOf(pod, "wal-dir")
            )
        )
            throw new ClusterException(
                $"etcd {version} would crash on {host.Name}: its write-ahead log still has v2 requests from etcd 3.4"
            )
            {
                Hint =
                    "install etcd 3.5 again, and have every member take a Raft snapshot: upgrade with etcd's flag snapshot-count=1, "
                    + "and again without it",
            };
    }

    /// <returns>A few words on the result.</returns>
    /// <exception cref="ClusterException">The version does not fit, another member is unhealthy, or this one stays away.</exception>
    public async Task<string> RunAsync(CancellationToken cancel)
    {
        if (await PendingAsync(cancel) is not { } version)
            return "it runs already";
        if (await LastingProblemAsync(members => MemberStatus.Problem(members, m => !IsOwn(m)), cancel) is { } others)
            throw new ClusterException($"etcd@{host.Name} is not touched: {others}") { Hint = "repair that first: ballast etcd health" };
        // A leader hands over before it exits. The kubelet starts what is installed.
        new HostProcesses(host.Paths).Signal("etcd", ComponentSignal.Stop);
        if (await LastingProblemAsync(members => MemberStatus.Problem(members, _ => true) ?? StillOld(members), cancel) is { } problem)
            throw new ClusterException($"etcd@{host.Name} did not come back with {version}: {problem}")
            {
                Hint =
                    $"check its log below {host.Paths.Logs}/pods. As long as another member runs the old minor version, you can go back: "
                    + "install the old etcd again",
            };
        return "";

        string? StillOld(IReadOnlyList<MemberStatus> members) =>
            members.Any(m => IsOwn(m) && m.Version == version) ? null : "it runs another version";
    }

    private async Task<string?> LastingProblemAsync(Func<IReadOnlyList<MemberStatus>, string?> problemOf, CancellationToken cancel)
    {
        for (var poll = new Poll(PollEvery, Timeout, time); ; )
        {
            var members = await MembersAsync(cancel);
            var problem = members.Count == 0 ? "no etcd member answers" : problemOf(members);
            if (problem is null || !await poll.NextAsync(cancel))
                return problem;
        }
    }

    /// <summary>Empty if none answers, as while the only one restarts.</summary>
    private async Task<IReadOnlyList<MemberStatus>> MembersAsync(CancellationToken cancel)
    {
        using var etcd = connect();
        try
        {
            return await new EtcdMembership(etcd, time).ListAsync(cancel);
        }
        catch (EtcdException unavailable) when (unavailable.Error == EtcdError.Unavailable)
        {
            return [];
        }
    }

    private bool IsOwn(MemberStatus member) => member.PeerUrl == ClusterEtcd.PeerUrlOf(host);
}
