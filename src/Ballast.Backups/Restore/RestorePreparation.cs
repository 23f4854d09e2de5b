using System.Globalization;
using Ballast.Admin;
using Ballast.Admin.Hosts;
using Ballast.Admin.HostSets;

namespace Ballast.Backups.Restore;

/// <summary>A store that can become the cluster's, and what would be done with it.</summary>
internal sealed record PreparedRestore(RestoreSource Source, RestorePlan Plan) : IAsyncDisposable
{
    public ValueTask DisposeAsync() => Source.DisposeAsync();
}

/// <summary>Checks that a restore can succeed, before anything is touched.</summary>
/// <param name="etcdHosts">The hosts with etcd.</param>
/// <param name="workFolder">Scratch space for inspecting the snapshot.</param>
internal sealed class RestorePreparation(EtcdHosts etcdHosts, string workFolder, ISteps steps, TimeProvider time)
{
    private readonly PresentStore _present = new(etcdHosts, time);

    /// <param name="members">The hosts that will receive its data.</param>
    /// <exception cref="ClusterException">It cannot be used for this cluster, or there is no room for it.</exception>
    public async Task<PreparedRestore> FromSnapshotAsync(SnapshotInput input, IReadOnlyList<string> members, CancellationToken cancel)
    {
        RestoreSource source = null!;
        IReadOnlyList<string> leaving = [];
        await steps.RunAsync(
            "Check the snapshot",
            async token =>
            {
                source = await input.UseAsync(workFolder, plain => LoadAsync(plain, token), token);
                return string.Create(CultureInfo.InvariantCulture, $"{source.Identity.Objects} objects at revision {source.Revision}");
            },
            cancel
        );
        return new(source, Plan(input.Name, source.Identity.Objects, source.Revision, members) with { Leaving = leaving });

        async Task<RestoreSource> LoadAsync(SnapshotFile plain, CancellationToken token)
        {
            RequireSpace(plain.Bytes, members);
            SnapshotKeys.Require(
                SnapshotContents.Read(plain.Path, token).EncryptionKeysBelow(etcdHosts.ApiServers.Prefix),
                etcdHosts.ApiServers.EncryptionConfig
            );
            leaving = [.. (await etcdHosts.ElsewhereAsync(token)).Select(m => m.Called)];
            return await RestoreSource.FromSnapshotAsync(
                plain.Path,
                etcdHosts.ApiServers.Prefix,
                inner => _present.IdentityAsync(workFolder, inner),
                etcdHosts.ApiServers.CaFile,
                workFolder,
                time,
                token
            );
        }
    }

    public RestorePlan Plan(string from, long? objects, long revision, IReadOnlyList<string> members) =>
        new(
            from,
            objects,
            revision,
            [.. etcdHosts.Hosts.Select(h => new ReplacedData(h.Name, PresentStore.RevisionOn(h)))],
            [],
            members,
            Math.Max(revision, _present.Revision()) + RevisionRaise.Margin,
            EtcdDataFolders.Moment(time)
        );

    /// <summary>For the scratch etcd's data and what is taken from it, and for each member's.</summary>
    public void RequireSpace(long bytes, IReadOnlyList<string> members) =>
        FreeSpace.Require([
            (etcdHosts.Folder, 3 * bytes + EtcdDataSwap.LogBytes),
            .. etcdHosts.Hosts.Where(h => members.Contains(h.Name)).Select(h => (h.Paths.EtcdData, bytes + EtcdDataSwap.LogBytes)),
        ]);
}
