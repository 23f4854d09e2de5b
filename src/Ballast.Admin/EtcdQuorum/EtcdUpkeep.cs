using Ballast.Etcd;

namespace Ballast.Admin.EtcdQuorum;

/// <summary>etcd maintenance: compaction, defragmentation and alarms.</summary>
public sealed class EtcdUpkeep(EtcdClient etcd, TimeProvider time)
{
    private readonly EtcdMembership _membership = new(etcd, time);

    /// <summary>
    /// Gives free space back to the file system, one member after the other and the leader last: a member serves nothing meanwhile. Stops
    /// at the first that is not healthy again afterwards.
    /// </summary>
    /// <exception cref="ClusterException">A member is unhealthy, so no other may be taken out of service.</exception>
    public Task DefragmentAsync(ISteps steps, CancellationToken cancel) => DefragmentAsync(_ => true, steps, cancel);

    internal async Task DefragmentAsync(Func<MemberStatus, bool> which, ISteps steps, CancellationToken cancel)
    {
        foreach (var member in (await HealthyAsync("before the first", cancel)).Where(which).OrderBy(m => m.Leader))
        {
            await steps.RunAsync(
                $"Defragment {member.Called}{(member.Leader ? " (leader)" : "")}",
                async token =>
                {
                    await etcd.Maintenance.DefragmentAsync(new Uri(member.ClientUrl), token);
                    var after = (await HealthyAsync($"after {member.Called}", token)).Single(m => m.Id == member.Id);
                    return $"{member.DatabaseBytes >> 10}Ki before, {after.DatabaseBytes >> 10}Ki after";
                },
                cancel
            );
        }
    }

    /// <summary>Makes a member the leader. etcd takes no writes while it brings that one up to date.</summary>
    /// <exception cref="ClusterException">There is no such member, it cannot lead now, or nobody leads.</exception>
    public async Task<MemberStatus> MoveLeaderAsync(string which, CancellationToken cancel)
    {
        var members = await _membership.AfterElectionAsync(cancel);
        var next = members.FirstOrDefault(m => Uri.TryCreate(m.ClientUrl, UriKind.Absolute, out var url) && url.Host == which)
            ?? EtcdMembership.Find(members, which);
        var obstacle =
            next.Learner ? $"{next.Called} is a learner, and has no vote"
            : members.Any(m => m.Leader) ? MemberStatus.Problem(members, m => m == next)
            : "etcd has no leader";
        if (obstacle is not null)
            throw new ClusterException($"{obstacle}; nothing was changed") { Hint = "ballast etcd health" };
        if (!next.Leader)
            await etcd.Maintenance.MoveLeaderAsync(new(members.First(m => m.Leader).ClientUrl), EtcdMembership.IdOf(next), cancel);
        return next;
    }

    /// <summary>Discards every revision before the given one, or before the present one.</summary>
    /// <returns>The revision compacted to.</returns>
    public async Task<long> CompactAsync(long? revision, CancellationToken cancel)
    {
        var to = revision ?? await etcd.KeyValues.CurrentRevisionAsync(cancel);
        try
        {
            await etcd.KeyValues.CompactAsync(to, cancel);
        }
        catch (EtcdException done) when (done.Error == EtcdError.Compacted)
        {
            // Already compacted by someone else.
        }
        catch (EtcdException ahead) when (ahead.Error == EtcdError.FutureRevision)
        {
            throw new ClusterException(
                $"revision {to} has not been reached yet: the store is at {await etcd.KeyValues.CurrentRevisionAsync(cancel)}",
                2
            );
        }
        return to;
    }

    /// <summary>Every active alarm, by the member that raised it.</summary>
    public async Task<IReadOnlyList<(MemberStatus Member, string Alarm)>> AlarmsAsync(CancellationToken cancel)
    {
        var members = await _membership.ListAsync(cancel);
        var alarms = await etcd.Maintenance.AlarmsAsync(AnyHealthy(members), cancel);
        return [.. alarms.Select(a => (members.First(m => m.Id == EtcdMembership.Text(a.MemberId)), a.Alarm))];
    }

    /// <summary>Clears all alarms. An alarm comes back if its cause persists.</summary>
    public async Task DisarmAsync(CancellationToken cancel) =>
        await etcd.Maintenance.DisarmAsync(AnyHealthy(await _membership.ListAsync(cancel)), cancel);

    private static Uri AnyHealthy(IReadOnlyList<MemberStatus> members) =>
        members.FirstOrDefault(m => m.Healthy) is { } healthy
            ? new Uri(healthy.ClientUrl)
            : throw new ClusterException("no etcd member is healthy") { Hint = "ballast etcd health" };

    internal async Task<IReadOnlyList<MemberStatus>> HealthyAsync(string when, CancellationToken cancel)
    {
        var members = await _membership.ListAsync(cancel);
        return MemberStatus.Problem(members, _ => true) is { } problem
            ? throw new ClusterException($"{when}: {problem}; the remaining members were not touched")
            {
                Hint = "repair it first: ballast etcd health",
            }
            : members;
    }
}
