using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.ComponentBase.Linux;
using Ballast.Etcd;

namespace Ballast.Backups;

/// <summary>Takes a backup.</summary>
/// <param name="store">Where it goes.</param>
/// <param name="etcd">The cluster's members.</param>
/// <param name="host">The control plane whose PKI is taken.</param>
/// <param name="key">The operator's key.</param>
/// <param name="scratch">A folder with room for a snapshot.</param>
internal sealed class BackupTaking(BackupStore store, EtcdClient etcd, HostPaths host, BackupKey key, string scratch, TimeProvider time)
{
    public BackupOwner Owner { get; init; } = BackupOwner.Unknown;

    /// <inheritdoc cref="Backup.Extra"/>
    public bool IsExtra { get; init; }

    /// <exception cref="ClusterException">
    /// There is one of this name already, no member is healthy, or the target cannot be used.
    /// </exception>
    public async Task<Backup> RunAsync(string name, CancellationToken cancel)
    {
        if (await store.FindAsync(name, cancel) is not null)
            throw new ClusterException($"the backup {name} already exists in {store.Description}: backups are never overwritten");
        AtomicFile.Folder(scratch);
        var file = Path.Combine(scratch, $"{name}.db");
        // Left over from a killed process.
        File.Delete(file);
        try
        {
            var (snapshot, member) = await new SnapshotSave(etcd, time).RunAsync(file, cancel);
            // In this order, a key that is added meanwhile is either in the backup, or newer than it and the reason for another.
            var taken = time.GetUtcNow();
            var pki = PkiArchive.Pack(host, key);
            return await store.AddAsync(name, snapshot, member.Called, taken, pki, Owner, cancel, IsExtra, key);
        }
        finally
        {
            File.Delete(file);
        }
    }
}
