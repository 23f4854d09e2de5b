using System.Globalization;
using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;

namespace Ballast.Backups.Restore;

/// <summary>
/// Brings a cluster back whose etcd has lost its quorum permanently: one host becomes a cluster of one member, with its own data or with a
/// snapshot; then the others join one at a time, as learners without data: those in reach by this command, other machines by their own.
/// Rerunning the command resumes an interrupted recovery.
/// </summary>
/// <param name="etcdHosts">The hosts that can be reached from here.</param>
public sealed class QuorumRecovery(EtcdHosts etcdHosts, ISteps steps, TimeProvider time)
{
    private const string Command = "ballast etcd recover --from";

    /// <summary>See <see cref="SnapshotInput"/>.</summary>
    public bool SkipHashCheck { get; init; }

    /// <inheritdoc cref="SnapshotInput.KeyFile"/>
    public string? KeyFile { get; init; }

    /// <param name="from">A host with etcd data, or the file of a snapshot.</param>
    /// <param name="confirm">Receives the plan; returning false aborts.</param>
    /// <param name="cancel">Stops it; the same command continues.</param>
    /// <returns>Whether anything was done.</returns>
    /// <exception cref="ClusterException">
    /// There is a quorum, or nothing to recover from, and nothing was touched; or a member does not come up.
    /// </exception>
    public async Task<bool> RunAsync(string from, Func<RestorePlan, bool> confirm, CancellationToken cancel)
    {
        var host = etcdHosts.Hosts.FirstOrDefault(h => h.Name == from);
        if (host is null && !File.Exists(from))
            throw new ClusterException(
                $"\"{from}\" is neither a snapshot file nor a host whose data is here: choose from "
                    + $"{string.Join(", ", etcdHosts.Hosts.Select(h => h.Name))}",
                2
            );
        from = host?.Name ?? Path.GetFullPath(from);
        using var held = etcdHosts.LockWhileRestoring();
        return await etcdHosts.WithChangeLockAsync("ballast etcd recover", steps, () => RecoverAsync(host, from, confirm, cancel), cancel);
    }

    private async Task<bool> RecoverAsync(Host? host, string from, Func<RestorePlan, bool> confirm, CancellationToken cancel)
    {
        var swap = new EtcdDataSwap(etcdHosts, steps, time);
        var journal = etcdHosts.Journals.UnfinishedOf(Command, from);
        if (journal is null)
        {
            IReadOnlyList<Host>? absent = null;
            await steps.RunAsync(
                "Ask the members",
                async token => (absent = await etcdHosts.Quorum.AbsentAsync(token)) is null ? "there is no quorum" : "they have a quorum",
                cancel
            );
            if (absent is not null)
            {
                if (absent.Count > 0)
                    return await RejoinAsync(absent, cancel);
                steps.Print("etcd has a quorum, and every host has its member: there is nothing to recover.");
                return false;
            }
            var preparation = new RestorePreparation(etcdHosts, swap.WorkFolder, steps, time);
            journal = await swap.BeginAsync(() =>
                host is null
                    ? FromSnapshotAsync(from, preparation, swap, confirm, cancel)
                    : FromHostAsync(host, preparation, swap, confirm, cancel)
            );
            if (journal is null)
                return false;
        }
        await swap.FinishAsync(journal, cancel);
        // There is now a quorum of one. The remaining steps add members, and a rerun detects any that are missing.
        swap.Finished();
        return await RejoinAsync(etcdHosts.Hosts.Where(h => !journal.Members.Contains(h.Name)), cancel);
    }

    private async Task<RestoreJournal?> FromSnapshotAsync(
        string file,
        RestorePreparation preparation,
        EtcdDataSwap swap,
        Func<RestorePlan, bool> confirm,
        CancellationToken cancel
    )
    {
        await using var prepared = await preparation.FromSnapshotAsync(
            new(file, SkipHashCheck) { KeyFile = KeyFile },
            [etcdHosts.Hosts[0].Name],
            cancel
        );
        return confirm(prepared.Plan) ? await swap.CommitAsync(Command, prepared.Source, prepared.Plan, cancel) : null;
    }

    private async Task<RestoreJournal?> FromHostAsync(
        Host host,
        RestorePreparation preparation,
        EtcdDataSwap swap,
        Func<RestorePlan, bool> confirm,
        CancellationToken cancel
    )
    {
        if (PresentStore.RevisionOn(host) is not { } revision)
        {
            throw new ClusterException($"{host.Name} has no readable etcd data; nothing was touched")
            {
                Hint = etcdHosts.Hosts.Where(h => PresentStore.RevisionOn(h) is not null).MaxBy(PresentStore.RevisionOn) is { } other
                    ? $"{other.Name} has some: ballast etcd recover --from {other.Name}{etcdHosts.Flags}"
                    : $"use a snapshot: ballast etcd recover --from FILE{etcdHosts.Flags}",
            };
        }
        preparation.RequireSpace(PresentStore.BytesOn(host), [host.Name]);
        var plan = preparation.Plan(host.Name, null, revision, [host.Name]);
        if (!confirm(plan))
            return null;
        await steps.RunAsync("Stop the control plane", etcdHosts.StopAsync, cancel);
        try
        {
            RestoreSource source = null!;
            await steps.RunAsync(
                $"Read the data of {host.Name}",
                async token =>
                {
                    source = await RestoreSource.OpenAsync(
                        await ScratchEtcd.FromDataAsync(host.Paths.EtcdData, swap.WorkFolder, time, token),
                        etcdHosts.ApiServers.Prefix,
                        swap.WorkFolder,
                        token
                    );
                    return string.Create(CultureInfo.InvariantCulture, $"{source.Identity.Objects} objects at revision {source.Revision}");
                },
                cancel
            );
            await using (source)
                return await swap.CommitAsync(
                    Command,
                    source,
                    plan with
                    {
                        Begins = Math.Max(plan.Begins, source.Revision + RevisionRaise.Margin),
                    },
                    cancel
                );
        }
        catch
        {
            // Back to the previous state: no quorum, but the same members.
            if (etcdHosts.Journals.Unfinished is null)
                await etcdHosts.StartAsync(CancellationToken.None);
            throw;
        }
    }

    private async Task<bool> RejoinAsync(IEnumerable<Host> hosts, CancellationToken cancel)
    {
        foreach (var host in hosts)
        {
            steps.Print($"{host.Name} joins:");
            await etcdHosts.ReplaceMemberAsync(host, steps, cancel);
        }
        await etcdHosts.ReadyAsync(steps, cancel);
        return true;
    }
}
