using Ballast.Admin.Hosts;
using Ballast.Admin.Manifests;
using Ballast.ComponentBase.Waiting;
using Ballast.Etcd;

namespace Ballast.Admin.EtcdQuorum;

/// <summary>Writes the manifest of a host's etcd, which has none.</summary>
/// <param name="members">Every member's name and peer URL, this one's included.</param>
internal delegate void EtcdManifestWriter(IReadOnlyList<(string Name, string PeerUrl)> members, InitialClusterState state);

/// <summary>
/// Makes a host's etcd a member of the quorum: first as a learner, which cannot hurt it, then, once it has caught up, with a vote.
/// Members come in one at a time; an interrupted join continues where it was, because the member is known by its peer URL. The host's
/// kubelet runs by then.
/// </summary>
/// <param name="etcd">A client for the existing members.</param>
/// <param name="steps">Is told what had to be cleared away.</param>
internal sealed class MemberJoin(EtcdClient etcd, Host host, EtcdManifestWriter writeManifest, ISteps steps, TimeProvider time)
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(500);

    private readonly EtcdMembership _membership = new(etcd, time);
    private readonly LocalMember _local = new(host, time);
    private readonly string _peerUrl = ClusterEtcd.PeerUrlOf(host);

    /// <returns>The resulting number of voting members.</returns>
    /// <exception cref="ClusterException">The member could not join.</exception>
    public async Task<int> RunAsync(TimeSpan timeout, CancellationToken cancel)
    {
        for (var poll = new Poll(PollEvery, timeout, time); ; )
        {
            try
            {
                return await AttemptAsync(poll, cancel);
            }
            catch (EtcdException refused)
            {
                // An election may be running. Each step checks the state first.
                if (!await poll.NextAsync(cancel))
                    throw new ClusterException($"etcd did not admit {host.Name} {poll.Within}: {refused.Message}")
                    {
                        Hint =
                            "on a control plane, see which members are healthy: ballast etcd health; repair the others, or remove those "
                            + "that are gone for good: ballast etcd member remove NAME",
                    };
            }
        }
    }

    private async Task<int> AttemptAsync(Poll poll, CancellationToken cancel)
    {
        await ClearAwayEarlierMemberAsync(cancel);
        var member = await AddAsync(cancel);
        if (member.Name.Length == 0 || !File.Exists(host.Paths.Manifest("etcd")))
            await WriteManifestAsync(member, cancel);
        await _membership.PromoteAsync(member.Id, poll.Remaining, cancel);
        await RequireRunningAsync(member, poll, cancel);
        return (await etcd.Members.ListCurrentAsync(cancel)).Count(m => !m.IsLearner);
    }

    /// <summary>A member and its data belong together. If only one of the two is left, the host starts anew.</summary>
    private async Task ClearAwayEarlierMemberAsync(CancellationToken cancel)
    {
        // In this order: a member has its data before it has its name.
        var member = (await etcd.Members.ListCurrentAsync(cancel)).FirstOrDefault(m => m.PeerUrls.Contains(_peerUrl));
        if (member is { Name.Length: > 0 } && !_local.HasData)
        {
            await StopUnlessInQuorumAsync(cancel);
            using var others = await ClusterEtcd.ConnectToOthersAsync(etcd, host, cancel);
            await new StaleMembers(others, steps, time).RemoveEmptiedAsync(EtcdMembership.Text(member.Id), cancel);
            _local.SetAside(); // what it made of nothing, if it started just before it was stopped
        }
        else if (member is null && _local.HasData)
        {
            await _membership.AgreedAsync(all => !all.Any(m => m.PeerUrls.Contains(_peerUrl)), cancel);
            await StopUnlessInQuorumAsync(cancel);
            steps.Warn($"this host's etcd data belongs to no member any more, and is kept in {_local.SetAside()}");
        }
    }

    private async Task StopUnlessInQuorumAsync(CancellationToken cancel)
    {
        if (await OwnStatusAsync(cancel) is { Leader: not 0 } running)
            throw new ClusterException(
                $"the etcd member {EtcdMembership.Text(running.MemberId)} runs at {host.Address} and has a leader, but it is of another "
                    + $"cluster, or its data is not in {host.Paths.EtcdData}; nothing was touched"
            )
            {
                Hint = $"if this host is to start anew: {ResetAdvice.For(host.Paths)}",
            };
        await _local.StopAsync(hint: null, cancel);
    }

    private async Task<EtcdMember> AddAsync(CancellationToken cancel)
    {
        try
        {
            return await _membership.AddAsync(_peerUrl, cancel);
        }
        catch (EtcdException full) when (full.Message.Contains("too many learner", StringComparison.Ordinal))
        {
            using var others = await ClusterEtcd.ConnectToOthersAsync(etcd, host, cancel);
            await new StaleMembers(others, steps, time).RemoveAbandonedLearnersAsync(cancel);
            return await _membership.AddAsync(_peerUrl, cancel);
        }
    }

    /// <summary>
    /// Until the member has started, refreshes the member list in its manifest. An earlier attempt may have left a stale one.
    /// </summary>
    private async Task WriteManifestAsync(EtcdMember own, CancellationToken cancel)
    {
        var members = await _membership.AgreedAsync(all => all.Any(m => m.Id == own.Id), cancel);
        File.Delete(host.Paths.Manifest("etcd"));
        MemberRecord.Forget(host.Paths);
        writeManifest([.. members.Select(m => (m.Id == own.Id ? host.Name : m.Name, m.PeerUrls[0]))], InitialClusterState.Existing);
    }

    /// <summary>A vote in the member list says nothing about the process.</summary>
    private async Task RequireRunningAsync(EtcdMember member, Poll poll, CancellationToken cancel)
    {
        if (!await poll.UntilAsync(async () => await OwnStatusAsync(cancel) is { Leader: not 0 } own && own.MemberId == member.Id, cancel))
            throw new ClusterException($"{host.Name} is an etcd member, but its etcd does not answer {poll.Within}")
            {
                Hint = $"check its log below {host.Paths.Logs}/pods; if its data is damaged: ballast etcd replace{host.Paths.Flags}",
            };
    }

    private Task<EtcdStatus?> OwnStatusAsync(CancellationToken cancel) =>
        EtcdMembership.AskAsync(etcd, ClusterEtcd.ClientUrlOf(host), cancel);
}
