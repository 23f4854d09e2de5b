using System.Globalization;
using Ballast.Admin;
using Ballast.Admin.EtcdQuorum;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;
using Ballast.Admin.Manifests;
using Ballast.Etcd;

namespace Ballast.Backups.Restore;

/// <summary>
/// Prepares a snapshot for restoring an etcd that Ballast does not run: the same data at a revision beyond any that clients have seen,
/// with all earlier revisions compacted. (From etcd 3.6 on, <c>etcdutl snapshot restore --bump-revision --mark-compacted</c> does so too.)
/// Nothing of the cluster is touched.
/// </summary>
/// <param name="hostSet">A control plane.</param>
public sealed class SnapshotRaise(IHostSet hostSet, ISteps steps, TimeProvider time)
{
    private const string Command = "ballast etcd snapshot raise";

    /// <summary>See <see cref="SnapshotInput"/>.</summary>
    public bool SkipHashCheck { get; init; }

    /// <inheritdoc cref="SnapshotInput.KeyFile"/>
    public string? KeyFile { get; init; }

    private HostPaths Paths => hostSet.First;

    internal string WorkFolder => Path.Combine(Paths.RestoreFolder, "raise");

    /// <param name="raised">The file to make.</param>
    /// <param name="cancel">Stops it; nothing is left then.</param>
    /// <returns>The revision that the cluster will continue from.</returns>
    /// <exception cref="ClusterException">
    /// The snapshot cannot be used for this cluster, the file is already present, there is no room, or etcd is not external.
    /// </exception>
    public async Task<long> RunAsync(string file, string raised, CancellationToken cancel)
    {
        file = Path.GetFullPath(file);
        raised = Path.GetFullPath(raised);
        if (!hostSet.HasExternalEtcd)
            throw new ClusterException("etcd runs on the control planes, and their restore raises the revision itself", 2)
            {
                Hint = $"ballast etcd snapshot restore {file}{hostSet.Flags}",
            };
        if (File.Exists(raised))
            throw new ClusterException($"{raised} already exists: snapshots are never overwritten") { Hint = "choose another name" };
        return await WithSnapshotAsync(file, plain => MakeAsync(file, plain, raised, cancel), cancel);
    }

    /// <summary>Runs with the host's lock and the plain snapshot. <see cref="WorkFolder"/> is empty before, and gone afterwards.</summary>
    internal async Task<T> WithSnapshotAsync<T>(string file, Func<SnapshotFile, Task<T>> use, CancellationToken cancel)
    {
        using var held = hostSet.Lock();
        MemberPrograms.Provide(Paths);
        RemoveLeftovers();
        try
        {
            return await new SnapshotInput(file, SkipHashCheck) { KeyFile = KeyFile }.UseAsync(WorkFolder, use, cancel);
        }
        finally
        {
            RemoveLeftovers();
        }
    }

    /// <returns>The revision that <paramref name="raised"/> begins with.</returns>
    internal async Task<long> MakeAsync(string file, SnapshotFile snapshot, string raised, CancellationToken cancel)
    {
        RestoreSource source = null!;
        long present = 0;
        await steps.RunAsync(
            "Check the snapshot",
            async token =>
            {
                FreeSpace.Require([
                    (WorkFolder, (3 * snapshot.Bytes) + EtcdDataSwap.LogBytes),
                    (Path.GetDirectoryName(raised)!, snapshot.Bytes),
                ]);
                (var identity, present) = await PresentAsync(token);
                source = await RestoreSource.FromSnapshotAsync(
                    snapshot.Path,
                    ClusterEtcd.PrefixOf(Paths),
                    _ => Task.FromResult(identity),
                    new ControlPlaneLayout(Paths).Pki("ca.crt"),
                    WorkFolder,
                    time,
                    token
                );
                var etcd = present == 0 ? "does not answer" : $"is at {present}";
                return string.Create(
                    CultureInfo.InvariantCulture,
                    $"{source.Identity.Objects} objects at revision {source.Revision}; etcd {etcd}"
                );
            },
            cancel
        );
        await using var opened = source;
        var journals = RestoreJournals.Of(Paths);
        var onDisk = PresentStore.RevisionIn(new ControlPlaneLayout(Paths).PathsWithEtcd.EtcdData) ?? 0;
        var revision = new[] { source.Revision, present, onDisk, journals.Last?.Revision ?? 0 }.Max() + RevisionRaise.Margin;
        await steps.RunAsync(
            "Raise its revision",
            async token =>
            {
                var fencing = new StoredFencing(new(ClusterEtcd.EncryptionConfigOf(Paths), WorkFolder, time), steps);
                await using var made = File.OpenRead(await source.RaiseAsync(revision, fencing, token));
                await SnapshotFile.CreateAsync(
                    raised,
                    made.CopyToAsync,
                    () => journals.WriteLast(new(Command, file, EtcdDataFolders.Moment(time), revision, [])),
                    token
                );
                return revision.ToString(CultureInfo.InvariantCulture);
            },
            cancel
        );
        return revision;
    }

    /// <summary>The identity of the cluster's store, and the newest revision that a member knows of; null and 0 if none answers.</summary>
    private async Task<(StoreIdentity? Identity, long Revision)> PresentAsync(CancellationToken cancel)
    {
        if (!HostIdentity.IsControlPlane(Paths) && hostSet is KubeadmHostSet)
            return (null, 0); // The operator has stopped the control plane, by moving its manifests away.
        using var client = await hostSet.ConnectEtcdAsync(cancel);
        try
        {
            var members = await new EtcdMembership(client, time).ListAsync(cancel);
            if (await KubeadmStore.IsLostAsync(client.KeyValues, Paths, cancel))
                return (null, members.Max(m => m.Revision));
            return (await StoreIdentity.ReadAsync(client.KeyValues, ClusterEtcd.PrefixOf(Paths), cancel), members.Max(m => m.Revision));
        }
        catch (EtcdException)
        {
            return (null, 0);
        }
    }

    private void RemoveLeftovers()
    {
        if (Directory.Exists(WorkFolder))
            Directory.Delete(WorkFolder, recursive: true);
    }
}
