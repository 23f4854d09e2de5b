using Ballast.Admin;

namespace Ballast.Backups.Restore;

/// <summary>New machines get the CAs of their backup. Only the cluster's newest backup can tell that those were replaced since.</summary>
public static class ReplacedTrust
{
    /// <returns>Null if no later backup says that it brings old keys back.</returns>
    public static async Task<string?> WarningAsync(BackupStore store, Backup backup, CancellationToken cancel)
    {
        var later = (await store.ListAsync(cancel))
            .Select(stored => stored.Backup)
            .Where(b => b.Cluster == backup.Cluster && b.Time > backup.Time);
        if (later.MaxBy(b => b.Time) is not { } newest)
            return null;
        try
        {
            var changed = (await FilesAsync(store, backup, cancel)).Except(await FilesAsync(store, newest, cancel)).ToList();
            return Has("pki/ca.crt") ? Warning("the CAs", "certs rotate-ca")
                : Has("pki/sa.pub") ? Warning("the service-account key", "keys rotate service-accounts")
                : null;

            bool Has(string name) => changed.Exists(file => file.Name.EndsWith(name, StringComparison.Ordinal));
        }
        catch (ClusterException unreadable)
        {
            // That may be why an older one is restored.
            return $"{backup.Name} may bring back CAs that were replaced since. The newest backup cannot tell: {unreadable.Message}";
        }

        string Warning(string what, string command) =>
            $"{backup.Name} brings back {what} of before a rotation: old credentials work again, also leaked ones, and newer ones may not. Afterwards, run: ballast {command}";
    }

    private static async Task<List<(string Name, string Text)>> FilesAsync(BackupStore store, Backup backup, CancellationToken cancel)
    {
        using var archive = new MemoryStream();
        return await store.Target.ReadAsync(backup.Pki.File, archive, cancel)
            ? PkiArchive.Entries(store.RequireKey().Open(archive.ToArray(), backup.Pki.File))
            : throw new ClusterException($"{backup.Pki.File} is missing");
    }
}
