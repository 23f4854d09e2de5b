using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.Admin;
using Ballast.Admin.Manifests;
using Ballast.Backups.Recoveries;
using Ballast.Client;
using Ballast.ComponentBase.Linux;
using Ballast.Etcd;

namespace Ballast.Backups.Proofs;

/// <summary>
/// Proves a snapshot by restoring it into a scratch etcd and a scratch kube-apiserver. The number of keys, the revision and a sample of
/// objects must be those that the snapshot's own bytes hold. Everything is cleaned up afterwards, even on cancellation.
/// </summary>
/// <remarks>
/// There are three outcomes. The snapshot is proven. Or it has failed, which is a <see cref="Verdict"/> too, and is recorded against it. Or
/// the proof could not be made, because a program is missing, the keys are wrong, or a scratch server was killed. That is an exception:
/// a good backup must not be called bad for a fault of this machine.
/// </remarks>
/// <param name="program">Full path of the ballast executable.</param>
/// <param name="scratch">A folder with room for the snapshot's data.</param>
/// <param name="random">Draws the sample.</param>
public sealed class SnapshotProof(string program, string scratch, ISteps steps, TimeProvider time, Random random)
{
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
    /// The encryption keys need not be those of the cluster that took the snapshot. A failure that they can explain is then no verdict on
    /// it.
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
        var encryptionConfig = EncryptionConfig ?? backup.EncryptionConfig;
        return await JudgeAsync(
            () =>
                ProveAsync(new Subject(backup.Snapshot, backup.Contents, cluster.Prefix, cluster.EncryptionKeys, encryptionConfig), cancel),
            cancel
        );
    }

    /// <summary>Tells the failures that speak against the snapshot from those that leave it undecided.</summary>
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
        catch (Exception unavailable) when (unavailable.IsHttpFailure || unavailable is EtcdException or HttpIOException)
        {
            // Both servers read all the data when they started, so a later death is not the snapshot's fault.
            cancel.ThrowIfCancellationRequested();
            throw ScratchProcess.Interrupted($"the scratch servers do not answer any more: {unavailable.Message}");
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
        var contents = subject.Contents;
        var registry = subject.Prefix.TrimEnd('/') + "/";
        var sample = Sample(contents, registry);
        RequireKeys(subject);
        if (sample.Count == 0 && subject.EncryptionKeyNames.Count == 0)
            return Failed($"it holds no Kubernetes object below {registry}");

        await using var etcd = await RestoreAsync(subject.File, cancel);
        if (etcd.HadCorruptAlarm)
            return Failed("it was taken under etcd's CORRUPT alarm, so its data may be wrong");
        if (await StoreDifferenceAsync(etcd.Client, contents, cancel) is { } storeDifference)
            return Failed(storeDifference);

        await using var server = await StartApiServerAsync(etcd, subject, cancel);
        var comparison = new ObjectComparison(server.Client, contents.Revision);
        string? difference = null;
        await steps.RunAsync(
            "Compare objects",
            async token =>
            {
                difference = await ObjectDifferenceAsync(comparison, etcd.Client, sample, token);
                return $"{sample.Count - comparison.Skipped} of {contents.Count}";
            },
            cancel
        );

        var compared = sample.Count - comparison.Skipped;
        if (difference is not null)
            return new Verdict(false, difference, contents.Revision, contents.Count, compared);

        var summary = string.Create(
            CultureInfo.InvariantCulture,
            $"{contents.Count} keys at revision {contents.Revision}; {compared} objects are served as they were stored"
        );
        return new Verdict(true, summary + NotChecked(server, comparison), contents.Revision, contents.Count, compared);

        Verdict Failed(string reason) => new(false, reason, contents.Revision, contents.Count);
    }

    private void RequireKeys(Subject subject)
    {
        try
        {
            SnapshotKeys.Require(subject.EncryptionKeyNames, subject.EncryptionConfig);
        }
        catch (ClusterException missing) when (KeysMayBeWrong)
        {
            throw new UndecidedException(missing.Message);
        }
    }

    private async Task<ScratchEtcd> RestoreAsync(string file, CancellationToken cancel)
    {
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
        return etcd;
    }

    private async Task<ScratchApiServer> StartApiServerAsync(ScratchEtcd etcd, Subject subject, CancellationToken cancel)
    {
        var isEncrypted = subject.EncryptionKeyNames.Count > 0;
        var encryptionConfig = isEncrypted ? subject.EncryptionConfig : null;
        ScratchApiServer server = null!;
        await steps.RunAsync(
            "Start a scratch kube-apiserver on it",
            async token =>
            {
                try
                {
                    server = await ScratchApiServer.StartAsync(program, etcd, subject.Prefix, encryptionConfig, scratch, time, token);
                }
                catch (ClusterException notReady) when (KeysMayBeWrong && isEncrypted && !ScratchProcess.IsInterrupted(notReady))
                {
                    // A key of the right name can still be another one.
                    throw new UndecidedException(notReady.Message);
                }
                return "";
            },
            cancel
        );
        return server;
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

    /// <summary>
    /// Compares the revision and the number of keys. It counts at the snapshot's revision, because keys with leases may have expired since.
    /// </summary>
    private static async Task<string?> StoreDifferenceAsync(EtcdClient etcd, SnapshotContents contents, CancellationToken cancel)
    {
        var now = await etcd.KeyValues.CurrentRevisionAsync(cancel);
        if (now < contents.Revision)
            return $"the restored store is at revision {now}, but the snapshot is at {contents.Revision}";

        var all = await etcd.KeyValues.RangeAsync(KeyRange.All, new RangeOptions(Revision: contents.Revision, CountOnly: true), cancel);
        if (all.Count != contents.Count)
            return $"the restored store has {all.Count} keys at revision {contents.Revision}, but the snapshot holds {contents.Count}";
        return null;
    }

    internal static async Task<string?> ObjectDifferenceAsync(
        ObjectComparison comparison,
        EtcdClient etcd,
        IReadOnlyList<(string Key, JsonObject Object, long ModRevision)> sample,
        CancellationToken cancel
    )
    {
        foreach (var (key, stored, modRevision) in sample)
        {
            var difference = await comparison.DifferenceAsync(key, stored, modRevision, cancel);
            if (difference is null)
                continue;

            // A new API server replaces old bindings and finishes deletions, which is no fault of the snapshot. So a difference counts
            // only if the key is unchanged. This read also throws if the difference comes from etcd having died.
            var current = await etcd.KeyValues.GetAsync(key, cancel);
            if (current?.ModRevision == modRevision)
                return difference;
        }
        return null;
    }

    private List<(string Key, JsonObject Object, long ModRevision)> Sample(SnapshotContents contents, string registry)
    {
        var names = ProofSample.Draw(contents.Names, registry, random);

        List<(string Key, JsonObject Object, long ModRevision)> sample = [];
        foreach (var (name, value) in contents.ValuesOf(names))
        {
            // An encrypted value cannot be parsed here. The scratch server decrypts all of those before it is ready.
            var stored = StoredValue.Parse(value.Value);
            if (stored?["kind"] is null)
                continue;

            // The snapshot's names have one character for each byte of the key.
            var key = Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(name));
            sample.Add((key, stored, value.ModRevision));
        }
        return sample;
    }

    private sealed record Subject(
        string File,
        SnapshotContents Contents,
        string Prefix,
        IReadOnlyCollection<string> EncryptionKeyNames,
        string? EncryptionConfig
    );

    /// <summary>The keys or this machine may be at fault, and not the snapshot.</summary>
    private sealed class UndecidedException(string message) : Exception(message)
    {
        public string Hint { get; init; } =
            "for a backup, add its --key; for a file, give --encryption-provider-config the keys of the cluster that took it";
    }
}
