using Ballast.Admin;
using Ballast.Admin.Certificates.Rotation;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Admin.Rotations.Keys;
using Ballast.Client;

namespace Ballast.Backups.Restore;

/// <summary>
/// Restores a cluster from a snapshot: every member in reach gets the same data, and resourceVersions continue beyond all that were seen
/// before. Members on other machines leave first, and come back one by one with that data. After an interruption at any point, the cluster
/// is the old one or, once the same command has been run again, the new one.
/// </summary>
/// <param name="etcdHosts">The hosts that can be reached from here.</param>
public sealed class SnapshotRestore(EtcdHosts etcdHosts, ISteps steps, TimeProvider time)
{
    public const string Command = "ballast etcd snapshot restore";

    /// <summary>See <see cref="SnapshotInput"/>.</summary>
    public bool SkipHashCheck { get; init; }

    /// <inheritdoc cref="SnapshotInput.KeyFile"/>
    public string? KeyFile { get; init; }

    /// <param name="confirm">Receives the plan; returning false aborts.</param>
    /// <param name="cancel">Stops it: before anything was touched, or after, to be finished by the same command.</param>
    /// <returns>The restore that was made; null if it was not confirmed.</returns>
    /// <exception cref="ClusterException">
    /// The snapshot cannot be used or there is no room, and nothing was touched; or the restored cluster does not come up.
    /// </exception>
    public async Task<RestoreJournal?> RunAsync(string file, Func<RestorePlan, bool> confirm, CancellationToken cancel)
    {
        file = Path.GetFullPath(file);
        using var held = etcdHosts.LockWhileRestoring();
        return await etcdHosts.WithChangeLockAsync(Command, steps, () => RestoreAsync(file, confirm, cancel), cancel);
    }

    private async Task<RestoreJournal?> RestoreAsync(string file, Func<RestorePlan, bool> confirm, CancellationToken cancel)
    {
        var swap = new EtcdDataSwap(etcdHosts, steps, time);
        var journal = etcdHosts.Journals.UnfinishedOf(Command, file)
            ?? await swap.BeginAsync(async () =>
            {
                await using var prepared = await new RestorePreparation(etcdHosts, swap.WorkFolder, steps, time).FromSnapshotAsync(
                    new(file, SkipHashCheck) { KeyFile = KeyFile },
                    [.. etcdHosts.Hosts.Select(h => h.Name)],
                    cancel
                );
                return confirm(prepared.Plan) ? await swap.CommitAsync(Command, prepared.Source, prepared.Plan, cancel) : null;
            });
        if (journal is null)
            return null;
        await swap.FinishAsync(journal, cancel);
        try
        {
            // Mark it finished only once ready: a rerun before that must not roll back writes made since.
            await etcdHosts.ReadyAsync(steps, cancel);
            if (etcdHosts.KnowsApi)
            {
                using var api = ClientFactory.Create(etcdHosts.Kubeconfig, "ballast");
                var leases = new RestoredLeases(api, journal.Revision, time);
                await steps.RunAsync("Wait for new leaders", token => leases.HandOverAsync(steps, token), cancel);
                await RestoredTrust.MendAsync(etcdHosts.Kubeconfig, etcdHosts.First, steps, cancel);
                await new RestoredSecrets(etcdHosts.First, steps, time).MendAsync(etcdHosts.Kubeconfig, cancel);
            }
            swap.Finished();
        }
        catch (ClusterException)
        {
            // The data is in place. Another component being down must not keep the operator from repairing it.
            swap.Finished();
            throw;
        }
        return journal;
    }
}
