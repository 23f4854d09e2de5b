using Ballast.ComponentBase.Waiting;
using Ballast.Etcd;

namespace Ballast.Admin.EtcdQuorum;

/// <summary>Removes what is in the way of a join, but never a member that is alive, and never at the cost of the quorum.</summary>
/// <param name="etcd">A client of all members but that of the host that joins.</param>
/// <param name="steps">Is told of each removal.</param>
internal sealed class StaleMembers(EtcdClient etcd, ISteps steps, TimeProvider time)
{
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(500);

    private readonly EtcdMembership _membership = new(etcd, time);

    /// <summary>How long a member is watched. etcd notices a dead link after 5 s, and a new member starts in less.</summary>
    public TimeSpan Watched { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>Removes a member whose data is gone. It must not vote again: it has forgotten what it promised.</summary>
    /// <exception cref="ClusterException">It is alive, or the others would have no quorum.</exception>
    public async Task RemoveEmptiedAsync(string id, CancellationToken cancel)
    {
        var member = EtcdMembership.Find(await _membership.AfterElectionAsync(cancel), id);
        if (!await new Poll(PollEvery, Watched, time).UntilAsync(async () => !await IsAliveAsync(member, cancel), cancel))
            throw new ClusterException(
                $"the etcd member {member.Called} ({id}) is alive at {member.PeerUrl}, but its data is not on this host"
            )
            {
                Hint = "another machine has this address: switch that one off, or join with another name and address",
            };
        await _membership.RemoveAsync(id, cancel);
        steps.Warn($"removed the etcd member {member.Called} ({id}): it had this host's address, and its data is gone");
    }

    /// <summary>
    /// etcd takes one learner at a time. The caller holds the change lock, so a learner that is there belongs to no join that still runs,
    /// unless etcdctl or kubeadm added it just now.
    /// </summary>
    /// <exception cref="ClusterException">It is alive, and nobody promotes it.</exception>
    public async Task RemoveAbandonedLearnersAsync(CancellationToken cancel)
    {
        foreach (var learner in (await _membership.AfterElectionAsync(cancel)).Where(m => m.Learner))
        {
            var alive = false;
            for (var poll = new Poll(PollEvery, Watched, time); await poll.NextAsync(cancel); alive |= await IsAliveAsync(learner, cancel))
            {
                if (!(await etcd.Members.ListCurrentAsync(cancel)).Any(m => m.Id == EtcdMembership.IdOf(learner) && m.IsLearner))
                    return;
            }
            if (alive)
                throw new ClusterException(
                    $"the etcd learner {learner.Called} ({learner.Id}) runs, but its join was not finished, and etcd takes no further one"
                )
                {
                    Hint = $"run its join again on its host, or give it up on a control plane: ballast etcd member remove {learner.Id}",
                };
            await new UnresponsiveMember(etcd, steps, time).WaitUntilRemovableAsync(learner.Id, cancel);
            await _membership.RemoveAsync(learner.Id, cancel);
            steps.Warn($"removed the etcd learner {learner.Called} ({learner.Id}): its join was not finished, and it does not run");
        }
    }

    /// <summary>The leader is asked too: this host may have the member's address, and a new member answers no client yet.</summary>
    private async Task<bool> IsAliveAsync(MemberStatus member, CancellationToken cancel)
    {
        var id = EtcdMembership.IdOf(member);
        if (member.ClientUrl.Length > 0 && (await EtcdMembership.AskAsync(etcd, new(member.ClientUrl), cancel))?.MemberId == id)
            return true;
        var leader = (await _membership.AfterElectionAsync(cancel)).FirstOrDefault(m => m.Leader)
            ?? throw new EtcdException(EtcdError.Unavailable, "no etcd member that leads answers");
        return (await etcd.Maintenance.PeersAsync(new(leader.ClientUrl), cancel)).GetValueOrDefault(id).IsActive;
    }
}
