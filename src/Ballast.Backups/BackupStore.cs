using System.Security.Cryptography;
using Ballast.Admin;
using Ballast.Backups.Targets;

namespace Ballast.Backups;

/// <summary>
/// The backups in a target. Every method is crash-safe: listed backups are complete, and leftovers are unlisted and cleaned up later.
/// </summary>
public sealed class BackupStore(IBackupTarget target, TimeProvider time)
{
    /// <summary>How long files without a manifest are assumed to belong to a backup in progress.</summary>
    private static readonly TimeSpan Unfinished = TimeSpan.FromHours(1);

    private static readonly TimeSpan ClocksMayDiffer = TimeSpan.FromMinutes(5);

    public string Description => target.Description;

    /// <summary>The backups' key; null if there is none. It is read for each use, so that it can be replaced.</summary>
    public string? KeyFile { get; init; }

    /// <summary>The prefix in etcd whose changes are logged; null if none are. With it, new snapshots are encrypted.</summary>
    internal string? LoggedPrefix { get; init; }

    internal IBackupTarget Target => target;

    internal BackupKey RequireKey() => BackupKey.Require(KeyFile, $"what is in {Description}");

    /// <summary>All complete backups, oldest first.</summary>
    public async Task<IReadOnlyList<StoredBackup>> ListAsync(CancellationToken cancel)
    {
        var files = (await target.ListAsync(cancel, new(Backup.FilePrefix))).Select(f => f.Name).ToHashSet();
        var found = new List<StoredBackup>();
        var names = files.Select(Backup.NameOf).OfType<string>().Distinct().Where(name => files.Contains(Backup.ManifestOf(name)));
        // Several at once, because status waits for this, and a bucket may be far away.
        foreach (var some in names.Order(StringComparer.Ordinal).Chunk(32))
        {
            var read = await Task.WhenAll(some.Select(name => FindAsync(name, files.Contains(Backup.ProofOf(name)), cancel)));
            // One that is gone meanwhile is being pruned.
            found.AddRange(read.OfType<StoredBackup>());
        }
        return InTrueOrder(found);
    }

    /// <summary>
    /// A backup that a wrong clock has dated in the future would stay the newest until that day: restores would take it, and no alert
    /// would fire. So it goes before the first one of its cluster that has a higher revision.
    /// </summary>
    private List<StoredBackup> InTrueOrder(List<StoredBackup> byName)
    {
        var future = time.GetUtcNow() + ClocksMayDiffer;
        var isEarly = byName.ToLookup(stored => stored.Backup.Time > future && stored.Backup.Cluster is not null);
        var ordered = isEarly[false].ToList();
        foreach (var early in isEarly[true])
        {
            var (cluster, revision) = (early.Backup.Cluster, early.Backup.Revision);
            var next = ordered.FindIndex(stored => stored.Backup.Cluster == cluster && stored.Backup.Revision > revision);
            ordered.Insert(next < 0 ? ordered.Count : next, early);
        }
        return ordered;
    }

    /// <summary>Those of one cluster, oldest first.</summary>
    public async Task<IReadOnlyList<StoredBackup>> ListAsync(BackupOwner owner, CancellationToken cancel) =>
        [.. (await ListAsync(cancel)).Where(stored => owner.Owns(stored.Backup))];

    /// <summary>Null if there is none of this name.</summary>
    public Task<StoredBackup?> FindAsync(string name, CancellationToken cancel) => FindAsync(name, mayHaveProof: true, cancel);

    /// <summary>The one of this name, or else the newest.</summary>
    /// <param name="proven">Whether the newest must have its proof.</param>
    /// <exception cref="ClusterException">There is none; or none is named, and they are of several clusters.</exception>
    public async Task<Backup> ChooseAsync(string? name, bool proven, CancellationToken cancel)
    {
        var all = await ListAsync(cancel);
        if (name is null)
            RequireOneCluster(all, "name the backup that you mean: --backup NAME");
        var wanted =
            name is not null ? $"backup {name}"
            : proven ? "proven backup"
            : "backup";
        return all.LastOrDefault(stored => name is null ? stored.Proven || !proven : stored.Name == name)?.Backup
            ?? throw new ClusterException($"there is no {wanted} in {Description}")
            {
                Hint = all.Count == 0 ? "name the folder or bucket that has the files snapshot-*.json" : $"--backup {all[^1].Name}",
            };
    }

    /// <summary>The newest backup may be that of a copy, or of an empty cluster that was made after a disaster.</summary>
    /// <param name="all">The backups of this target.</param>
    /// <param name="hint">How to name a cluster.</param>
    /// <exception cref="ClusterException">They are of several clusters.</exception>
    public void RequireOneCluster(IReadOnlyList<StoredBackup> all, string hint)
    {
        if (BackupClusters.Of(all) is { Count: > 1 } clusters)
            throw new ClusterException(
                $"{Description} has backups of {clusters.Count} clusters, whose newest are: {BackupClusters.Describe(clusters)}",
                2
            )
            {
                Hint = hint,
            };
    }

    /// <summary>Writes a snapshot and its PKI, and then the manifest that makes them a backup.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="snapshot">A file that was checked.</param>
    /// <param name="member">Where it came from.</param>
    /// <param name="taken">When.</param>
    /// <param name="pki">A sealed <see cref="PkiArchive"/>.</param>
    /// <param name="owner">The cluster that it is of.</param>
    /// <param name="cancel">Cancels the operation; the backup is either complete or absent.</param>
    /// <param name="pkiKey">The snapshot gets the same key as its PKI, even if a rotation has come between.</param>
    public async Task<Backup> AddAsync(
        string name,
        SnapshotFile snapshot,
        string member,
        DateTimeOffset taken,
        byte[] pki,
        BackupOwner owner,
        CancellationToken cancel,
        bool isExtra = false,
        BackupKey? pkiKey = null
    )
    {
        var contents = SnapshotContents.Read(snapshot.Path, cancel);
        var attempt = $"{name}-{RandomNumberGenerator.GetHexString(8, lowercase: true)}";
        var key = LoggedPrefix is null ? null : pkiKey ?? RequireKey();
        var file = $"{attempt}.db{(key is null ? "" : EncryptedSnapshot.Suffix)}";
        var keys = new BackupPart($"{attempt}.pki", pki.Length, Convert.ToHexStringLower(SHA256.HashData(pki)));
        BackupPart database;
        try
        {
            await using (
                var content = key is null ? File.OpenRead(snapshot.Path) : await EncryptedSnapshot.CreateAsync(snapshot.Path, key, cancel)
            )
            {
                database = new(file, content.Length, Convert.ToHexStringLower(await SHA256.HashDataAsync(content, cancel)));
                content.Position = 0;
                await target.WriteAsync(database.File, content, cancel);
            }
            await target.WriteAsync(keys.File, new MemoryStream(pki), cancel);
        }
        // Return promptly on cancellation. Files without a manifest are cleaned up later.
        catch (ClusterException)
        {
            await RemoveQuietlyAsync([file, keys.File], cancel);
            throw;
        }
        var backup = new Backup(Backup.CurrentVersion, name, taken, member, contents.Revision, contents.Count, database, keys)
        {
            Cluster = owner.Uid,
            Key = key?.Id,
            Prefix = LoggedPrefix,
            Extra = isExtra,
        };
        // If this fails, the files stay: only the answer may have been lost.
        await target.WriteAsync(Backup.ManifestOf(name), new MemoryStream(Backup.Serialize(backup)), cancel);
        return backup;
    }

    /// <summary>Downloads a backup file, verifies it against the manifest, and leaves a snapshot as etcd wrote it.</summary>
    /// <returns>Null if it matches, otherwise what is wrong.</returns>
    /// <exception cref="ClusterException">It needs another key.</exception>
    public async Task<string?> FetchAsync(BackupPart part, string path, CancellationToken cancel)
    {
        var isEncrypted = part.File.EndsWith(EncryptedSnapshot.Suffix, StringComparison.Ordinal);
        if (isEncrypted)
            RequireKey();
        if (await DownloadAsync(part, path, cancel) is not { } name)
            return $"{part.File} is missing in {target.Description}";
        var input = new SnapshotInput(path) { Name = $"{name} in {target.Description}", KeyFile = KeyFile };
        try
        {
            // Somebody has compressed it since.
            if (!isEncrypted && new FileInfo(path).Length != part.Bytes)
                await input.UnpackInPlaceAsync(cancel);
            if (await MismatchAsync(part, path, cancel) is { } mismatch)
                return mismatch;
            if (isEncrypted && ArchiveFormat.Of(path) != ArchiveFormat.Encrypted)
                return $"{input.Name} is not encrypted, so it was replaced";
            if (isEncrypted)
                await input.UnpackInPlaceAsync(cancel);
            return null;
        }
        catch (ClusterException damage) when (SnapshotFile.IsDamage(damage))
        {
            return damage.Message;
        }
    }

    public Task RecordAsync(string name, BackupProof proof, CancellationToken cancel) =>
        target.WriteAsync(Backup.ProofOf(name), new MemoryStream(Backup.Serialize(proof)), cancel);

    /// <summary>Keeps a cluster's newest backups, plus the newest proven one if none of those is proven.</summary>
    /// <param name="keep">How many scheduled ones to keep, and at most as many extra ones since; at least 1.</param>
    /// <param name="owner">Other clusters' backups stay. If it is unknown, it is the cluster of the newest backup.</param>
    /// <param name="cancel">Stops after the backup that is being removed.</param>
    /// <returns>What was removed, the oldest first.</returns>
    public async Task<IReadOnlyList<StoredBackup>> PruneAsync(int keep, BackupOwner owner, CancellationToken cancel)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(keep, 1);
        var all = await ListAsync(owner, cancel);
        if (owner.Uid is null && all is [.., { Backup.Cluster: { } newest }])
            all = await ListAsync(new(newest, DateTimeOffset.MinValue), cancel);
        var lastProven = all.LastOrDefault(b => b.Proven);
        var removed = new List<StoredBackup>();
        var scheduled = all.Where(b => !b.Backup.Extra).ToList();
        var since = scheduled.Count < keep ? all : all.SkipWhile(b => b != scheduled[^keep]);
        var kept = scheduled.TakeLast(keep).Concat(since.Where(b => b.Backup.Extra).TakeLast(keep));
        foreach (var backup in all.Except(kept).Where(b => b != lastProven))
        {
            await RemoveAsync(backup, cancel);
            removed.Add(backup);
        }
        return removed;
    }

    /// <summary>Removes leftovers of crashed writers. Files that may still be in progress stay.</summary>
    /// <param name="noLaterThan">What another clock says of the present time.</param>
    public async Task RemoveUnfinishedAsync(CancellationToken cancel, DateTimeOffset? noLaterThan = null)
    {
        var before = (noLaterThan < time.GetUtcNow() ? noLaterThan.Value : time.GetUtcNow()) - Unfinished;
        await target.RemoveUnfinishedAsync(before, cancel);
        foreach (
            var files in (await target.ListAsync(cancel, new(Backup.FilePrefix)))
                .GroupBy(f => Backup.NameOf(f.Name))
                .Where(g => g.Key is not null)
        )
        {
            var backup = files.Any(f => f.Name == Backup.ManifestOf(files.Key!))
                ? await FindAsync(files.Key!, mayHaveProof: false, cancel)
                : null;
            string[] belong = backup is null
                ? []
                : [Backup.ManifestOf(backup.Name), Backup.ProofOf(backup.Name), backup.Backup.Snapshot.File, backup.Backup.Pki.File];
            foreach (var file in files.Where(f => f.Written < before && !belong.Contains(f.Name)))
                await target.DeleteAsync(file.Name, cancel);
        }
    }

    private async Task<string?> MismatchAsync(BackupPart part, string path, CancellationToken cancel)
    {
        await using var file = File.OpenRead(path);
        var hash = Convert.ToHexStringLower(await SHA256.HashDataAsync(file, cancel));
        return file.Length == part.Bytes && hash == part.Sha256
            ? null
            : $"{part.File} in {target.Description} is damaged: it has {file.Length} bytes with the hash {hash[..12]}…, but was written "
                + $"with {part.Bytes} and {part.Sha256[..12]}…";
    }

    /// <returns>The name that it has in the target; null if it is missing.</returns>
    private async Task<string?> DownloadAsync(BackupPart part, string path, CancellationToken cancel)
    {
        await using var file = PrivateFile.Create(path);
        foreach (var name in Path.GetExtension(part.File) == ".db" ? SnapshotInput.NamesOf(part.File) : [part.File])
            if (await target.ReadAsync(name, file, cancel))
                return name;
        return null;
    }

    private async Task<StoredBackup?> FindAsync(string name, bool mayHaveProof, CancellationToken cancel)
    {
        if (await ReadAsync<Backup>(Backup.ManifestOf(name), b => b.Version, cancel) is not { } backup)
            return null;
        var proof = mayHaveProof ? await ReadAsync<BackupProof>(Backup.ProofOf(name), p => p.Version, cancel) : null;
        return new(backup, proof is { IsVoid: true } ? null : proof);
    }

    private async Task<T?> ReadAsync<T>(string file, Func<T, int> version, CancellationToken cancel)
        where T : class
    {
        using var content = new MemoryStream();
        return await target.ReadAsync(file, content, cancel) ? Backup.Deserialize(content.ToArray(), file, version) : null;
    }

    /// <summary>Removes the manifest first, so that an incomplete backup is never listed.</summary>
    private async Task RemoveAsync(StoredBackup backup, CancellationToken cancel)
    {
        foreach (
            var file in (string[])
                [Backup.ManifestOf(backup.Name), Backup.ProofOf(backup.Name), backup.Backup.Snapshot.File, backup.Backup.Pki.File]
        )
            await target.DeleteAsync(file, cancel);
    }

    private async Task RemoveQuietlyAsync(string[] files, CancellationToken cancel)
    {
        try
        {
            foreach (var file in files)
                await target.DeleteAsync(file, cancel);
        }
        catch (ClusterException)
        {
            // The target is unavailable. The files are unlisted and are cleaned up later.
        }
    }
}
