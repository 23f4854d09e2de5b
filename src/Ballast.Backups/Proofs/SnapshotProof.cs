using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.Admin;
using Ballast.Admin.Manifests;
using Ballast.Backups.Recoveries;
using Ballast.ComponentBase.Linux;
using Ballast.Etcd;
using k8s.Autorest;

namespace Ballast.Backups.Proofs;

/// <summary>
/// Proves a snapshot by restoring it into a scratch etcd and a scratch kube-apiserver. The number of keys, the revision and a sample of
/// objects must be those that the snapshot's own bytes hold. Everything is cleaned up afterwards, even on cancellation.
/// </summary>
/// <param name="program">Full path of the ballast executable.</param>
/// <param name="scratch">A folder with room for the snapshot's data.</param>
/// <param name="random">Draws the sample.</param>
public sealed class SnapshotProof(string program, string scratch, ISteps steps, TimeProvider time, Random random)
{
    /// <summary>The random sample size per resource.</summary>
    private const int ObjectsOfEach = 3;

    private const int MostObjects = 200;

    /// <summary>Kept by the API server for itself, and served by none of its paths.</summary>
    private static readonly string[] Internal = ["ranges/", "masterleases/", "peerserverleases/", "ballast/"];

    /// <summary>
    /// Where a snapshot file has its objects; a backup tells that itself. Keys that are not below it are another program's, and are only
    /// counted.
    /// </summary>
    public string Prefix { get; init; } = ControlPlaneManifests.DefaultEtcdPrefix;

    /// <summary>
    /// The path of an EncryptionConfiguration, for a snapshot file or in place of a backup's. The scratch server becomes ready only once it
    /// has decrypted every object with it.
    /// </summary>
    public string? EncryptionConfig { get; init; }

    /// <summary>
    /// The keys need not be those of the cluster that took the snapshot. A failure that they can explain is then no verdict on it.
    /// </summary>
    public bool KeysMayBeWrong { get; init; }

    /// <summary>See <see cref="SnapshotInput"/>.</summary>
    public bool SkipHashCheck { get; init; }

    /// <inheritdoc cref="SnapshotInput.KeyFile"/>
    public string? KeyFile { get; init; }

    /// <exception cref="ClusterException">It cannot run on this machine or with these keys, or a scratch server was killed.</exception>
    public async Task<Verdict> RunAsync(string file, CancellationToken cancel)
    {
        if (!File.Exists(file))
            throw new ClusterException($"there is no file {file}");
        // Up front, because a missing program is no verdict on the snapshot.
        await RestoreTool.FindAsync(cancel);
        AtomicFile.Folder(scratch);
        try
        {
            return await new SnapshotInput(file, SkipHashCheck) { KeyFile = KeyFile }.UseAsync(
                scratch,
                plain => JudgeAsync(() => ProveAsync(plain.Path, cancel), cancel),
                cancel
            );
        }
        catch (ClusterException damage) when (SnapshotFile.IsDamage(damage))
        {
            return new(false, damage.Message) { Hint = damage.Hint };
        }
    }

    /// <inheritdoc cref="RunAsync(string, CancellationToken)"/>
    internal async Task<Verdict> RunAsync(RecoveredCluster backup, CancellationToken cancel)
    {
        await RestoreTool.FindAsync(cancel);
        var cluster = backup.Cluster;
        var keys = EncryptionConfig ?? backup.EncryptionConfig;
        return await JudgeAsync(
            () => ProveAsync(new Subject(backup.Snapshot, backup.Contents, cluster.Prefix, cluster.EncryptionKeys, keys), cancel),
            cancel
        );
    }

    private static async Task<Verdict> JudgeAsync(Func<Task<Verdict>> prove, CancellationToken cancel)
    {
        try
        {
            return await prove();
        }
        catch (UndecidedException undecided)
        {
            throw new ClusterException(undecided.Message) { Hint = undecided.Hint };
        }
        catch (ClusterException failed) when (!ScratchProcess.IsInterrupted(failed))
        {
            return new(false, failed.Message);
        }
        catch (EtcdException refused) when (refused.Error is not (EtcdError.Unavailable or EtcdError.Unknown))
        {
            return new(false, $"the restored etcd refuses: {refused.Message}");
        }
        catch (Exception silent) when (silent is EtcdException or HttpRequestException or HttpIOException or HttpOperationException)
        {
            // Both have read all the data when they started.
            cancel.ThrowIfCancellationRequested();
            throw ScratchProcess.Interrupted($"the scratch servers do not answer any more: {silent.Message}");
        }
    }

    private async Task<Verdict> ProveAsync(string file, CancellationToken cancel)
    {
        SnapshotContents contents = null!;
        await steps.RunAsync(
            "Read the snapshot",
            token =>
            {
                contents = SnapshotContents.Read(file, token);
                return Task.FromResult($"{contents.Count} keys at revision {contents.Revision}");
            },
            cancel
        );

        return await ProveAsync(new Subject(file, contents, Prefix, contents.EncryptionKeysBelow(Prefix), EncryptionConfig), cancel);
    }

    private async Task<Verdict> ProveAsync(Subject subject, CancellationToken cancel)
    {
        var (file, contents, prefix, keys, encryptionConfig) = subject;
        var registry = prefix.TrimEnd('/') + "/";
        var sample = Sample(contents, registry);
        try
        {
            SnapshotKeys.Require(keys, encryptionConfig);
        }
        catch (ClusterException missing) when (KeysMayBeWrong)
        {
            throw new UndecidedException(missing.Message);
        }
        if (sample.Count == 0 && keys.Count == 0)
            return new(false, $"it holds no Kubernetes object below {registry}", contents.Revision, contents.Count);

        ScratchEtcd etcd = null!;
        await steps.RunAsync(
            "Restore it into a scratch etcd",
            async token =>
            {
                etcd = await StartEtcdAsync(file, token);
                return etcd.Endpoint.Authority;
            },
            cancel
        );
        await using var restored = etcd;
        if (restored.HadCorruptAlarm)
            return new(false, "it was taken under etcd's CORRUPT alarm, so its data may be wrong", contents.Revision, contents.Count);
        if (await StoreDifferenceAsync(restored.Client, contents, cancel) is { } difference)
            return new(false, difference, contents.Revision, contents.Count);

        ScratchApiServer server = null!;
        await steps.RunAsync(
            "Start a scratch kube-apiserver on it",
            async token =>
            {
                try
                {
                    server = await ScratchApiServer.StartAsync(
                        program,
                        restored,
                        prefix,
                        keys.Count > 0 ? encryptionConfig : null,
                        scratch,
                        time,
                        token
                    );
                }
                catch (ClusterException notReady) when (KeysMayBeWrong && keys.Count > 0 && !ScratchProcess.IsInterrupted(notReady))
                {
                    // A key of the right name can still be another one.
                    throw new UndecidedException(notReady.Message);
                }
                return "";
            },
            cancel
        );
        await using var serving = server;
        string? wrong = null;
        var comparison = new ObjectComparison(server.Client, contents.Revision);
        await steps.RunAsync(
            "Compare objects",
            async token =>
            {
                wrong = await ObjectDifferenceAsync(comparison, restored.Client, sample, token);
                return $"{sample.Count - comparison.Skipped} of {contents.Count}";
            },
            cancel
        );
        var compared = sample.Count - comparison.Skipped;
        return new(
            wrong is null,
            wrong
                ?? string.Create(
                    CultureInfo.InvariantCulture,
                    $"{contents.Count} keys at revision {contents.Revision}; {compared} objects are served as they were stored"
                ) + NotChecked(server, comparison),
            contents.Revision,
            contents.Count,
            compared
        );
    }

    /// <summary>The objects that etcd has restored, and that this API server cannot judge. Empty if there are none.</summary>
    private static string NotChecked(ScratchApiServer server, ObjectComparison comparison)
    {
        string[] kinds = [.. server.Unknown.Select(kind => $"{kind.Value} {kind.Key}"), .. comparison.NotServed];
        return kinds.Length == 0 ? "" : $"; not checked: {UntrustedText.Printable(string.Join(", ", kinds))}";
    }

    /// <summary>An etcd need not read what a later one has written. Its failure is then no verdict on the snapshot.</summary>
    private async Task<ScratchEtcd> StartEtcdAsync(string file, CancellationToken cancel)
    {
        try
        {
            return await ScratchEtcd.FromSnapshotAsync(file, scratch, time, cancel);
        }
        catch (ClusterException failed) when (!ScratchProcess.IsInterrupted(failed))
        {
            var installed = await RestoreTool.EtcdVersionAsync(cancel);
            if (SnapshotMembers.VersionIn(file) is not { } written || installed is null || installed >= written)
                throw;
            throw new UndecidedException($"not checked: etcd {written.ToString(2)} has written it, and this machine has {installed}")
            {
                Hint = $"install etcd {written.ToString(2)}, or run this on a control plane",
            };
        }
    }

    /// <summary>Keys that are attached to leases may be gone again by now, but not at the snapshot's revision.</summary>
    private static async Task<string?> StoreDifferenceAsync(EtcdClient etcd, SnapshotContents contents, CancellationToken cancel)
    {
        var now = await etcd.KeyValues.CurrentRevisionAsync(cancel);
        if (now < contents.Revision)
            return $"the restored store is at revision {now}, but the snapshot is at {contents.Revision}";
        var count = (
            await etcd.KeyValues.RangeAsync(KeyRange.All, new RangeOptions(Revision: contents.Revision, CountOnly: true), cancel)
        ).Count;
        return count == contents.Count
            ? null
            : $"the restored store has {count} keys at revision {contents.Revision}, but the snapshot holds {contents.Count}";
    }

    /// <summary>
    /// A new server replaces old bindings and finishes deletions. What it has written is no fault of the snapshot. Asking etcd also shows
    /// that the difference does not come from its death.
    /// </summary>
    internal static async Task<string?> ObjectDifferenceAsync(
        ObjectComparison comparison,
        EtcdClient etcd,
        IReadOnlyList<(string Key, JsonObject Object, long ModRevision)> sample,
        CancellationToken cancel
    )
    {
        foreach (var (key, stored, modRevision) in sample)
        {
            if (
                await comparison.DifferenceAsync(key, stored, modRevision, cancel) is { } difference
                && (await etcd.KeyValues.GetAsync(key, cancel))?.ModRevision == modRevision
            )
                return difference;
        }
        return null;
    }

    /// <summary>Some objects of each resource, so that none is missed for being rare.</summary>
    private List<(string Key, JsonObject Object, long ModRevision)> Sample(SnapshotContents contents, string registry)
    {
        var names = contents
            .Names.Where(n =>
                n.StartsWith(registry, StringComparison.Ordinal) && !Internal.Any(i => n.StartsWith(registry + i, StringComparison.Ordinal))
            )
            .GroupBy(key => ResourceOf(key, registry))
            .SelectMany(g => random.GetItems(g.ToArray(), ObjectsOfEach).Distinct())
            .Take(MostObjects);
        return
        [
            .. contents
                .ValuesOf(names)
                .Select(v =>
                    (
                        Key: Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(v.Key)),
                        Object: StoredValue.Parse(v.Value.Value),
                        v.Value.ModRevision
                    )
                )
                .Where(v => v.Object?["kind"] is not null)
                .Select(v => (v.Key, v.Object!, v.ModRevision)),
        ];
    }

    /// <summary>
    /// <c>/registry/pods/default/web</c> → <c>pods</c>; <c>/registry/services/specs/default/web</c> → <c>services/specs</c>.
    /// </summary>
    private static string ResourceOf(string key, string registry)
    {
        var parts = key[registry.Length..].Split('/');
        return parts.Length > 2 && (parts[0].Contains('.', StringComparison.Ordinal) || parts[0] == "services")
            ? $"{parts[0]}/{parts[1]}"
            : parts[0];
    }

    /// <param name="Keys">The names of those that its objects are encrypted with.</param>
    private sealed record Subject(
        string File,
        SnapshotContents Contents,
        string Prefix,
        IReadOnlyCollection<string> Keys,
        string? EncryptionConfig
    );

    /// <summary>The keys or this machine may be at fault, and not the snapshot.</summary>
    private sealed class UndecidedException(string message) : Exception(message)
    {
        public string Hint { get; init; } =
            "for a backup, add its --key; for a file, give --encryption-provider-config the keys of the cluster that took it";
    }
}
