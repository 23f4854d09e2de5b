using Ballast.Admin;
using Ballast.Backups.Targets;

namespace Ballast.Backups;

/// <summary>The files of one name that have no manifest, or one that cannot be read.</summary>
/// <param name="Problem">What is wrong with the manifest.</param>
public sealed record OrphanedBackup(string Name, string Problem, IReadOnlyList<BackupFile> Files)
{
    public bool HasManifest => Has(Backup.ManifestOf(Name));

    /// <summary>False for a backup that is still being written, or whose writer has died.</summary>
    public bool WasComplete => HasManifest || Has(Backup.ProofOf(Name));

    /// <summary>The name of its sealed PKI, which is written after the snapshot; null if it has none.</summary>
    public string? Pki => Files.Select(file => file.Name).LastOrDefault(file => Path.GetExtension(file) == ".pki");

    private bool Has(string file) => Files.Any(known => known.Name == file);
}

/// <summary>What a target holds. A damaged file affects only the entry that it belongs to.</summary>
/// <param name="Backups">Oldest first.</param>
/// <param name="Files">Those of all backups, also the orphaned ones.</param>
public sealed record BackupInventory(
    IReadOnlyList<StoredBackup> Backups,
    IReadOnlyList<OrphanedBackup> Orphans,
    IReadOnlyList<BackupFile> Files
)
{
    /// <summary>Status waits for the list, and a bucket may be far away.</summary>
    private const int ReadAtOnce = 32;

    private static readonly TimeSpan ClocksMayDiffer = TimeSpan.FromMinutes(5);

    internal static async Task<BackupInventory> ReadAsync(IBackupTarget target, TimeProvider time, CancellationToken cancel)
    {
        var files = await target.ListAsync(cancel, new(Backup.FilePrefix));
        var sizes = files.DistinctBy(file => file.Name).ToDictionary(file => file.Name, file => file.Bytes);
        var groups = files.GroupBy(file => Backup.NameOf(file.Name) ?? "").Where(group => group.Key.Length > 0);
        List<StoredBackup> backups = [];
        List<OrphanedBackup> orphans = [];
        foreach (var some in groups.OrderBy(group => group.Key, StringComparer.Ordinal).Chunk(ReadAtOnce))
        {
            var read = await Task.WhenAll(some.Select(group => ReadAsync(target, group.Key, sizes, cancel)));
            foreach (var (group, (stored, problem)) in some.Zip(read))
            {
                if (stored is null)
                    orphans.Add(new(group.Key, problem, [.. group]));
                else
                    backups.Add(stored);
            }
        }
        return new(InTrueOrder(backups, time), orphans, [.. groups.SelectMany(group => group)]);
    }

    /// <returns>The backup, or else what is wrong with its manifest.</returns>
    private static async Task<(StoredBackup? Stored, string Problem)> ReadAsync(
        IBackupTarget target,
        string name,
        Dictionary<string, long> sizes,
        CancellationToken cancel
    )
    {
        var missing = $"{Backup.ManifestOf(name)} is missing";
        if (!sizes.ContainsKey(Backup.ManifestOf(name)))
            return (null, missing);
        Backup? backup;
        try
        {
            backup = await ReadAsync<Backup>(target, Backup.ManifestOf(name), manifest => manifest.Version, cancel);
        }
        catch (ClusterException damage) when (SnapshotFile.IsDamage(damage))
        {
            return (null, damage.Message);
        }
        // It is being pruned.
        if (backup is null)
            return (null, missing);
        if (backup.FlawAs(name) is { } flaw)
            return (null, $"{Backup.ManifestOf(name)} in the backup target is damaged: {flaw}");

        var proof = sizes.ContainsKey(Backup.ProofOf(name)) ? await ProofAsync(target, name, cancel) : null;
        return (new(backup, proof is { Proven: false } ? proof : FailureBySize(backup, proof, sizes) ?? proof), "");
    }

    /// <summary>A verdict that cannot be read is none, so the backup is proven again.</summary>
    private static async Task<BackupProof?> ProofAsync(IBackupTarget target, string name, CancellationToken cancel)
    {
        try
        {
            var proof = await ReadAsync<BackupProof>(target, Backup.ProofOf(name), verdict => verdict.Version, cancel);
            return proof is { IsVoid: true } ? null : proof;
        }
        catch (ClusterException damage) when (SnapshotFile.IsDamage(damage))
        {
            return null;
        }
    }

    /// <summary>Otherwise the last sound backup could be pruned in favour of one whose file was emptied.</summary>
    private static BackupProof? FailureBySize(Backup backup, BackupProof? proof, Dictionary<string, long> sizes)
    {
        var failed = (proof ?? new(Backup.CurrentVersion, false, backup.Time, "")) with { Proven = false };
        if (ProblemOf(backup.Snapshot, sizes) is { } ofSnapshot)
            return failed with { Reason = ofSnapshot };
        if (ProblemOf(backup.Pki, sizes) is { } ofPki)
            return failed with { Reason = ofPki, IsOfPki = true };
        return null;
    }

    private static string? ProblemOf(BackupPart part, Dictionary<string, long> sizes)
    {
        if (sizes.TryGetValue(part.File, out var bytes))
            return bytes == part.Bytes ? null : $"{part.File} is damaged: it has {bytes} bytes, but was written with {part.Bytes}";
        return part.Names.Any(sizes.ContainsKey) ? null : $"{part.File} is missing";
    }

    private static async Task<T?> ReadAsync<T>(IBackupTarget target, string file, Func<T, int> version, CancellationToken cancel)
        where T : class
    {
        using var content = new MemoryStream();
        return await target.ReadAsync(file, content, cancel) ? Backup.Deserialize(content.ToArray(), file, version) : null;
    }

    /// <summary>
    /// A backup that a wrong clock has dated in the future would stay the newest until that day: restores would take it, and no alert
    /// would fire. So it goes before the first one of its cluster that has a higher revision.
    /// </summary>
    private static List<StoredBackup> InTrueOrder(List<StoredBackup> byName, TimeProvider time)
    {
        var future = time.GetUtcNow() + ClocksMayDiffer;
        var isEarly = byName.ToLookup(stored => stored.Backup.Time > future && stored.Backup.Cluster is not null);
        var ordered = isEarly[false].ToList();
        foreach (var early in isEarly[true])
        {
            var cluster = early.Backup.Cluster;
            var revision = early.Backup.Revision;
            var next = ordered.FindIndex(stored => stored.Backup.Cluster == cluster && stored.Backup.Revision > revision);
            ordered.Insert(next < 0 ? ordered.Count : next, early);
        }
        return ordered;
    }
}
