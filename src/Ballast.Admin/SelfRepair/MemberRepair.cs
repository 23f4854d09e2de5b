using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Client.Remediation;
using Ballast.Etcd;

namespace Ballast.Admin.SelfRepair;

/// <summary>
/// Decides whether a member that is known to be damaged may be replaced, and has <see cref="MemberReplacement"/> do it. Every attempt
/// starts from the journal and from what the other members say, so it may be killed at any point.
/// </summary>
/// <param name="own">A client of the host's member alone.</param>
internal sealed class MemberRepair(EtcdClient own, MemberManifest manifest, IPermits permits, ISteps steps, TimeProvider time)
{
    private readonly Host _host = manifest.Host;

    /// <summary>Begins a repair.</summary>
    /// <param name="damage">What is wrong with the member, as a clause.</param>
    /// <exception cref="ClusterException">It is not replaced now, for the reason in the message.</exception>
    public async Task BeginAsync(MemberRecord member, string damage, CancellationToken cancel)
    {
        var repair = new RepairJournal(member, damage, manifest.Text, IsAllowed: false);
        using (var others = await OthersAsync(repair, cancel))
        {
            // A member that was added and has never started has no name yet.
            var wasAddedByAdministrator = others.Own is { Name.Length: 0 } && !EtcdDataFolders.HasData(manifest.DataDir);
            if (wasAddedByAdministrator)
            {
                LetAddedMemberStart(others);
                return;
            }
            RequireSameMember(others, repair);
            await RequireFitHostAsync(others, member, cancel);
            if (others.HaveCorruptAlarm)
                await ClearAlarmAsync(others, repair, cancel);
        }
        await ReplaceWithPermitAsync(repair, cancel);
    }

    /// <inheritdoc cref="BeginAsync"/>
    public async Task ResumeAsync(RepairJournal repair, CancellationToken cancel)
    {
        using (var others = await OthersAsync(repair, cancel))
        {
            if (!repair.IsAllowed && others.HaveCorruptAlarm)
                await ClearAlarmAsync(others, repair, cancel);
        }
        await ReplaceWithPermitAsync(repair, cancel);
    }

    private Task<OtherMembers> OthersAsync(RepairJournal repair, CancellationToken cancel) =>
        OtherMembers.FindAsync(own, _host, repair.Old, cancel);

    /// <summary>Without the record of the old member, the kubelet no longer refuses to start etcd on an empty folder.</summary>
    private void LetAddedMemberStart(OtherMembers others)
    {
        if (!manifest.JoinsCluster)
            throw new ClusterException("somebody has added a member at this host's address, but the manifest would found a new cluster")
            {
                Hint = "ballast etcd replace",
            };
        steps.Warn($"somebody has added the new member {others.OwnId} at this host's address: it may start without data");
        MemberRecord.Forget(_host.Paths);
    }

    /// <summary>A member that somebody has removed is meant to stay away.</summary>
    private static void RequireSameMember(OtherMembers others, RepairJournal repair)
    {
        if (others.OwnId != repair.Old.Member)
            throw new ClusterException($"somebody has removed the member {repair.Old.Member}")
            {
                Hint = "to give this host a new one: ballast etcd replace",
            };
    }

    /// <summary>A new member must not meet the same fate.</summary>
    private async Task RequireFitHostAsync(OtherMembers others, MemberRecord member, CancellationToken cancel)
    {
        RequireSameDisk(member).RequireRoomFor(others.DatabaseBytes);
        await JoinCheck.RunAsync(others.Etcd, _host, time, cancel);
    }

    /// <summary>
    /// A disk that is not mounted looks like lost data, and so does a changed --data-dir. Neither is a reason to replace.
    /// </summary>
    private DataDisk RequireSameDisk(MemberRecord member)
    {
        if (manifest.DataDir != member.DataDir || manifest.DataDir != _host.Paths.EtcdData || manifest.WalDir is not null)
            throw new ClusterException($"the manifest does not keep all data in {_host.Paths.EtcdData}, where it is expected")
            {
                Hint = "check its --data-dir and --wal-dir",
            };
        var disk = new DataDisk(manifest.DataDir);
        if (disk.MountPoint != member.Mount)
            throw new ClusterException($"{manifest.DataDir} was on the mount {member.Mount}, and is on {disk.MountPoint} now")
            {
                Hint = "mount its disk again; if that is gone for good: ballast etcd replace",
            };
        return disk;
    }

    /// <summary>
    /// Under a CORRUPT alarm all members refuse every request, so neither the lock nor the gate can be had. Stopping the damaged member
    /// loses nothing, and makes it safe to clear the alarm.
    /// </summary>
    private async Task ClearAlarmAsync(OtherMembers others, RepairJournal repair, CancellationToken cancel)
    {
        await permits.RequireEnabledAsync(cancel);
        if (!await HashCheck.AgreeAsync(others, cancel))
            throw new ClusterException("etcd has a CORRUPT alarm, and the other members differ from each other too");
        using var held = HostLock.Take(_host.Paths);
        repair.KeepOn(_host.Paths);
        await new LocalMember(_host, time).StopAsync(hint: null, cancel);
        await others.Etcd.Maintenance.DisarmAsync(others.Healthy[0].Url, cancel);
        steps.Warn("stopped this host's member, and cleared the CORRUPT alarm");
    }

    private Task ReplaceWithPermitAsync(RepairJournal repair, CancellationToken cancel) =>
        permits.RunAsync(
            new(
                RemediationKind.EtcdMemberReplacement.Name,
                _host.Name,
                $"The etcd member {repair.Old.Member} of {_host.Name} is replaced: {repair.Damage}",
                IsResumed: repair.IsAllowed
            ),
            token => ReplaceAsync(repair, token),
            cancel
        );

    private async Task ReplaceAsync(RepairJournal repair, CancellationToken cancel)
    {
        using var held = HostLock.Take(_host.Paths);

        // Getting the locks may have taken long, so the quorum, the disk and the membership are checked again.
        using var others = await OthersAsync(repair, cancel);
        RequireSameDisk(repair.Old);
        if (repair.HasSuccessor && others.OwnId is null)
            throw new ClusterException("somebody has removed the new member") { Hint = "to give this host another: ballast etcd replace" };
        if (!repair.IsAllowed)
        {
            RequireSameMember(others, repair);
            (repair with { IsAllowed = true }).KeepOn(_host.Paths);
        }
        if (others.OwnId is { } id && id != repair.Old.Member)
        {
            // An earlier attempt has added the new member, which may have received gigabytes by now. Only its join is finished.
            (repair with { IsAllowed = true, HasSuccessor = true }).KeepOn(_host.Paths);
            await new MemberJoin(others.Etcd, _host, manifest.WriteFor, steps, time).RunAsync(MemberReplacement.Timeout, cancel);
        }
        else
        {
            var replacement = new MemberReplacement(
                others.Etcd,
                _host,
                manifest.WriteFor,
                () => Task.CompletedTask,
                clusterAgain: null,
                steps,
                time
            )
            {
                Damaged = repair.Old.Member,
            };
            await replacement.RunAsync(cancel);
        }
        RepairJournal.Close(_host.Paths);
        steps.Print($"Replaced the etcd member {repair.Old.Member}: {repair.Damage}");
    }
}
