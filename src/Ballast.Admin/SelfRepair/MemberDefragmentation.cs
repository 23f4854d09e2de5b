using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Rollouts;
using Ballast.Client.Remediation;
using Ballast.ComponentBase.Waiting;
using Ballast.Etcd;

namespace Ballast.Admin.SelfRepair;

/// <summary>Gives the free pages of a host's member back, in its turn. The member answers nobody meanwhile.</summary>
internal sealed class MemberDefragmentation(IPermits permits, ISteps steps, TimeProvider time)
{
    private const long WorthReturning = 512L << 20;

    private const string WithoutSpare = "ballast etcd health; or, if clients may wait: ballast etcd defrag";

    /// <summary>Free pages are used again, so a database that fills up at once gains nothing from another pause.</summary>
    private static readonly TimeSpan AtMostEvery = TimeSpan.FromHours(1);

    /// <summary>A follower's host may be of an older build, or have no room.</summary>
    private static readonly TimeSpan LeaderWaits = TimeSpan.FromMinutes(5);

    /// <summary>A witness hands the leadership on within that time, perhaps back to this member.</summary>
    private static readonly TimeSpan AfterHandover = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan UntilCaughtUp = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(500);

    private long? _doneAt;
    private long? _dueSince;

    internal static bool IsDue(long size, long inUse, long quota)
    {
        if (inUse <= 0)
            return false;

        // The quota counts the file's size, free pages included.
        var free = size - inUse;
        var nearsQuota = size >= quota / 4 * 3 && free >= quota / 10;
        var isMostlyFree = free >= size / 2 && free >= WorthReturning;
        return nearsQuota || isMostlyFree;
    }

    /// <summary>Why this member must not stop answering now; null if it may.</summary>
    internal static string? Obstacle(IReadOnlyList<MemberStatus> members)
    {
        if (MemberStatus.Problem(members, _ => true) is { } problem)
            return problem;
        if (members.Any(m => m.Learner))
            return "a member is joining";
        if (EtcdMembership.SizeOf(members).MayFail == 0)
            return "the quorum cannot spare a member";
        if (members.Any(m => m.Error.Length > 0))
            return "etcd has raised an alarm";
        return null;
    }

    /// <summary>Does nothing unless it is due.</summary>
    /// <param name="own">A client of the host's member alone.</param>
    /// <param name="status">What that member has just said.</param>
    /// <exception cref="ClusterException">It is due, but is not done now, for the reason in the message.</exception>
    public async Task RunAsync(EtcdClient own, EtcdStatus status, MemberManifest manifest, CancellationToken cancel)
    {
        var host = manifest.Host.Name;
        var quota = manifest.Quota;
        var wasDoneLately = _doneAt is { } at && time.GetElapsedTime(at) < AtMostEvery;
        if (wasDoneLately || !IsDue(status.DatabaseSize, status.DatabaseSizeInUse, quota))
        {
            _dueSince = null;
            return;
        }
        _dueSince ??= time.GetTimestamp();

        var listed = await own.Members.ListAsync(cancel);
        using var etcd = own.For(listed.SelectMany(m => m.ClientUrls).Select(url => new Uri(url)));
        var id = EtcdMembership.Text(status.MemberId);
        var members = await RequireSpareMemberAsync(new EtcdMembership(etcd, time), cancel);

        // The leader goes last, so that the leadership has to move only once.
        var isAnotherDue = members.Any(m => m.Id != id && IsDue(m.DatabaseBytes, m.InUseBytes, quota));
        if (status.IsLeader && isAnotherDue && time.GetElapsedTime(_dueSince.Value) < LeaderWaits)
            throw new ClusterException("it leads, and the others go first");

        var apiServer = new ApiServerDrain(manifest.Host, time);
        new DataDisk(manifest.DataDir).RequireRoomFor(status.DatabaseSizeInUse);
        await apiServer.RequireStandbyAsync(members, cancel);
        var reason =
            $"The etcd member of {host} is defragmented: {status.DatabaseSizeInUse >> 20}Mi of its {status.DatabaseSize >> 20}Mi are in "
            + $"use, and its quota is {quota >> 20}Mi";
        await permits.RunAsync(
            new(RemediationKind.EtcdDefragmentation.Name, host, reason, IsResumed: false),
            token => DefragmentAsync(etcd, id, apiServer, token),
            cancel
        );
    }

    private static async Task<IReadOnlyList<MemberStatus>> RequireSpareMemberAsync(EtcdMembership membership, CancellationToken cancel)
    {
        var members = await membership.ListAsync(cancel);
        if (Obstacle(members) is { } obstacle)
            throw new ClusterException(obstacle) { Hint = WithoutSpare };
        return members;
    }

    private async Task DefragmentAsync(EtcdClient etcd, string id, ApiServerDrain apiServer, CancellationToken cancel)
    {
        var membership = new EtcdMembership(etcd, time);
        var members = await RequireSpareMemberAsync(membership, cancel);
        foreach (var successor in members.Where(m => m.Id != id).Shuffle().ToList())
        {
            if (EtcdMembership.Find(members, id) is not { Leader: true } leader)
                break;
            await etcd.Maintenance.MoveLeaderAsync(new(leader.ClientUrl), EtcdMembership.IdOf(successor), cancel);
            await Task.Delay(AfterHandover, time, cancel);
            members = await RequireSpareMemberAsync(membership, cancel);
        }
        var before = EtcdMembership.Find(members, id);
        if (before.Leader)
            throw new ClusterException("the leadership keeps coming back to it");
        _doneAt = time.GetTimestamp();
        try
        {
            await apiServer.StopAsync(cancel);
            // That has taken seconds, in which another member may have failed.
            await RequireSpareMemberAsync(membership, cancel);
            await etcd.Maintenance.DefragmentAsync(new(before.ClientUrl), cancel);
        }
        finally
        {
            // The lock is kept until the next member can be spared, for up to two minutes, also if only the answer timed out.
            var poll = new Poll(PollEvery, UntilCaughtUp, time);
            members = await poll.ReadUntilAsync(() => membership.ListAsync(cancel), listed => Obstacle(listed) is null, cancel);
            await apiServer.BackAsync(cancel);
        }
        steps.Print(
            $"Defragmented etcd: {before.DatabaseBytes >> 10}Ki before, {EtcdMembership.Find(members, id).DatabaseBytes >> 10}Ki after"
        );
    }
}
