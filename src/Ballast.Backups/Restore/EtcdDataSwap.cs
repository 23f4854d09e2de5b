using System.Globalization;
using Ballast.Admin;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Waiting;
using Ballast.Etcd;

namespace Ballast.Backups.Restore;

/// <summary>
/// Replaces the etcd data of all reachable hosts, or of none: stage the data, write the journal, stop everything that could know the
/// old state, swap the directories, start everything. An interruption before the journal changes nothing; after it,
/// <see cref="FinishAsync"/> resumes.
/// </summary>
internal sealed class EtcdDataSwap(EtcdHosts etcdHosts, ISteps steps, TimeProvider time)
{
    /// <summary>etcd reserves a file for its log, and the one after it.</summary>
    public const long LogBytes = 2 * 64 << 20;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan PollEvery = TimeSpan.FromMilliseconds(250);

    /// <summary>The restore's private working folder.</summary>
    public string WorkFolder => Path.Combine(etcdHosts.Folder, "restore");

    /// <summary>Begins a restore. If it fails before writing its journal, it leaves nothing behind.</summary>
    /// <param name="prepare">Ends with the journal; null if it was not confirmed.</param>
    public async Task<RestoreJournal?> BeginAsync(Func<Task<RestoreJournal?>> prepare)
    {
        RemoveLeftovers();
        try
        {
            return await prepare();
        }
        finally
        {
            if (etcdHosts.Journals.Unfinished is null)
                RemoveLeftovers();
        }
    }

    /// <summary>Removes the leftovers of a restore that was interrupted before writing its journal.</summary>
    private void RemoveLeftovers()
    {
        ScratchEtcd.RemoveLeftovers(WorkFolder);
        if (Directory.Exists(WorkFolder))
            Directory.Delete(WorkFolder, recursive: true);
        foreach (
            var prefix in etcdHosts
                .Hosts.Select(h => RestoreJournal.StagedPrefix(h.Paths))
                .Where(p => Directory.Exists(Path.GetDirectoryName(p)))
        )
        {
            foreach (var staged in Directory.EnumerateDirectories(Path.GetDirectoryName(prefix)!, Path.GetFileName(prefix) + "*"))
                Directory.Delete(staged, recursive: true);
        }
    }

    /// <summary>
    /// Raises the store's revision, stages it on every host that is to be a member, and writes the journal: from here on
    /// there is no way back.
    /// </summary>
    /// <param name="command">The command that will finish it, should this one be interrupted.</param>
    /// <param name="source">The store.</param>
    /// <param name="plan">What will be done with it.</param>
    /// <param name="cancel">Cancels the operation, leaving everything unchanged.</param>
    public async Task<RestoreJournal> CommitAsync(string command, RestoreSource source, RestorePlan plan, CancellationToken cancel)
    {
        var journal = new RestoreJournal(command, plan.From, plan.Id, plan.Begins, plan.Members);
        var raised = "";
        await steps.RunAsync(
            "Raise its revision",
            async token =>
            {
                // A host of an external etcd is told only the names of the keys.
                var keys = etcdHosts is ExternalEtcdHost ? null : etcdHosts.ApiServers.EncryptionConfig;
                var fencing = new StoredFencing(new(keys, WorkFolder, time), steps);
                raised = await source.RaiseAsync(plan.Begins, fencing, token);
                return string.Create(CultureInfo.InvariantCulture, $"to {plan.Begins}");
            },
            cancel
        );
        await steps.RunAsync(
            "Prepare the data",
            async token =>
            {
                var members = MembersOf(journal);
                foreach (var host in Members(journal))
                    await MemberData.MakeAsync(
                        raised,
                        journal.Staged(host.Paths),
                        host.Name,
                        PeerUrl(host),
                        members,
                        $"{etcdHosts.Name}-{journal.Id}",
                        token
                    );
                // The journal must not survive a crash that the staged data does not.
                AtomicFile.SyncAll();
                return $"{members.Count} members";
            },
            cancel
        );
        cancel.ThrowIfCancellationRequested();
        etcdHosts.Journals.Write(journal);
        return journal;
    }

    /// <summary>
    /// Executes the journal until etcd runs on the restored data. Can be run again wherever it was interrupted, until the restore is
    /// <see cref="Finished"/>.
    /// </summary>
    public async Task FinishAsync(RestoreJournal journal, CancellationToken cancel)
    {
        await etcdHosts.Quorum.RemoveAsync(await etcdHosts.ElsewhereAsync(cancel), steps, cancel);
        await steps.RunAsync("Stop the control plane", etcdHosts.StopAsync, cancel);
        await steps.RunAsync(
            "Put the restored data in place",
            async token =>
            {
                foreach (var host in etcdHosts.Hosts)
                    Swap(host, journal);
                // A process that someone started in the meantime may have the old data open.
                await etcdHosts.StopAsync(token);
                AtomicFile.SyncAll();
                return "";
            },
            cancel
        );
        await steps.RunAsync("Start the control plane", etcdHosts.StartAsync, cancel);
        await steps.RunAsync("Wait for etcd", token => HealthyAsync(journal, token), cancel);
    }

    /// <summary>Nothing is left to resume: the remaining components start by themselves.</summary>
    public void Finished()
    {
        etcdHosts.Journals.Finished();
        RemoveLeftovers();
    }

    private void Swap(Host host, RestoreJournal journal)
    {
        var paths = host.Paths;
        if (!journal.Members.Contains(host.Name))
        {
            AtomicFile.Delete(paths.Manifest("etcd"));
            EtcdDataFolders.Move(paths.EtcdData, journal.OldDataFolder(paths));
            return;
        }
        var hidden = Path.Combine(paths.Manifests, ".etcd.yaml.restoring");
        // Nothing is staged once the new data has been moved into place.
        if (EtcdDataFolders.HasData(journal.Staged(paths)))
        {
            // A kubelet that comes back with its machine just now must not start a member without data.
            if (File.Exists(paths.Manifest("etcd")))
                AtomicFile.Move(paths.Manifest("etcd"), hidden);
            EtcdDataFolders.Move(paths.EtcdData, journal.OldDataFolder(paths));
            EtcdDataFolders.Move(journal.Staged(paths), paths.EtcdData);
        }
        if (File.Exists(hidden))
            AtomicFile.Move(hidden, paths.Manifest("etcd"));
        etcdHosts.EnsureManifest(host, MembersOf(journal));
    }

    private async Task<string> HealthyAsync(RestoreJournal journal, CancellationToken cancel)
    {
        var hosts = Members(journal);
        using var etcd = ClusterEtcd.Connect(hosts, time);
        var membership = new EtcdMembership(etcd, time);
        for (var poll = new Poll(PollEvery, Timeout, time); ; )
        {
            var problem = "";
            try
            {
                var members = await membership.ListAsync(cancel);
                problem =
                    members.FirstOrDefault(m => !m.Healthy) is { } unhealthy ? $"{unhealthy.Called}: {unhealthy.Error}"
                    : members.Any(m => m.Revision < journal.Revision) ? "it still has the old data"
                    : "";
                if (problem.Length == 0)
                    return $"{members.Count} members";
            }
            catch (EtcdException unavailable)
            {
                problem = unavailable.Message;
            }
            if (!await poll.NextAsync(cancel))
                throw new ClusterException($"the data is restored, but etcd is not healthy after {Timeout.TotalSeconds:0} s: {problem}")
                {
                    Hint = $"ballast etcd health{etcdHosts.Flags}",
                };
        }
    }

    private List<Host> Members(RestoreJournal journal) => [.. etcdHosts.Hosts.Where(h => journal.Members.Contains(h.Name))];

    private List<(string Name, string PeerUrl)> MembersOf(RestoreJournal journal) =>
        [.. Members(journal).Select(h => (h.Name, PeerUrl(h)))];

    private static string PeerUrl(Host host) => ClusterEtcd.PeerUrlOf(host);
}
