using Ballast.Admin;
using Ballast.Backups.Recoveries;
using Ballast.ComponentBase.Linux;

namespace Ballast.Backups.Proofs;

/// <summary>Proves a backup with the procedure that restores it, and records the verdict beside it.</summary>
/// <param name="store">Where it is. Without a key, the PKI is only checked against its hash.</param>
/// <param name="proof">Restores the snapshot.</param>
/// <param name="scratch">A folder with room for the snapshot.</param>
public sealed class BackupProving(BackupStore store, SnapshotProof proof, string scratch, TimeProvider time)
{
    /// <summary>Gets a sentence if the verdict cannot be written, as to a read-only target. Without it, that is a failure.</summary>
    public Action<string>? NotRecorded { get; init; }

    /// <exception cref="ClusterException">
    /// Verification cannot run: the target does not answer, the key is another, or something is missing on this machine.
    /// </exception>
    public async Task<Verdict> RunAsync(StoredBackup stored, CancellationToken cancel)
    {
        var folder = Path.Combine(scratch, "proof");
        // Left over from a killed process.
        if (Directory.Exists(folder))
            Directory.Delete(folder, recursive: true);
        AtomicFile.Folder(folder);
        try
        {
            var verdict = await JudgeAsync(stored.Backup, folder, cancel);
            if (verdict.Proven && store.KeyFile is null)
            {
                verdict = verdict with { Hint = "its PKI was not opened: to prove that too, add --key FILE" };

                // If an earlier proof had the key and found the PKI damaged, that verdict stands, and nothing is recorded.
                if (stored.Proof is { IsOfPki: true } earlier)
                    return verdict with { Proven = false, Reason = earlier.Reason };
            }
            var recorded = new BackupProof(Backup.CurrentVersion, verdict.Proven, time.GetUtcNow(), verdict.Reason)
            {
                ChangeLog = verdict.ChangeLog,
                IsOfPki = verdict.IsOfPki,
            };
            await RecordAsync(stored.Name, recorded, cancel);
            return verdict;
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private async Task RecordAsync(string name, BackupProof verdict, CancellationToken cancel)
    {
        try
        {
            await store.RecordAsync(name, verdict, cancel);
        }
        catch (ClusterException refused) when (NotRecorded is not null)
        {
            NotRecorded($"the verdict is not recorded: {refused.Message}");
        }
    }

    private async Task<Verdict> JudgeAsync(Backup backup, string folder, CancellationToken cancel)
    {
        RecoveredCluster recovered;
        try
        {
            recovered = await new Recovery(store, folder) { WithPki = store.KeyFile is not null }.OfAsync(backup, cancel);
            if (recovered.Pki is null)
                await BackupPki.FetchAsync(store, backup, cancel);
        }
        catch (ClusterException damage) when (SnapshotFile.IsDamage(damage))
        {
            return new(false, damage.Message) { IsOfPki = damage.Code == BackupPki.Unusable };
        }

        var verdict = await proof.RunAsync(recovered, cancel);
        if (!verdict.Proven)
            return verdict;
        return verdict with { ChangeLog = await new ChangeLogProving(store, time).RunAsync(backup, recovered.Snapshot, cancel) };
    }
}
