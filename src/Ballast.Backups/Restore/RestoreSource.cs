using Ballast.Admin;
using Ballast.Etcd;

namespace Ballast.Backups.Restore;

/// <summary>
/// The data to restore, loaded into a scratch etcd. It is inspected, bumped past every revision that the cluster has reached, and saved as
/// one snapshot for all members. The cluster is not touched.
/// </summary>
internal sealed class RestoreSource : IAsyncDisposable
{
    private readonly ScratchEtcd _scratch;
    private readonly string _workFolder;

    private RestoreSource(ScratchEtcd scratch, string workFolder, StoreIdentity identity, long revision)
    {
        _scratch = scratch;
        _workFolder = workFolder;
        Identity = identity;
        Revision = revision;
    }

    /// <summary>The cluster that it belongs to.</summary>
    public StoreIdentity Identity { get; }

    /// <summary>Its current revision.</summary>
    public long Revision { get; }

    private IKeyValues Keys => _scratch.Client.KeyValues;

    /// <summary>From a snapshot of this cluster.</summary>
    /// <param name="prefix">Where the API servers keep their objects in it.</param>
    /// <param name="present">Returns the identity of the cluster's current store; null if that cannot be determined.</param>
    /// <param name="caFile">The cluster's CA.</param>
    /// <param name="workFolder">For the scratch etcd, and for the snapshot that is made of it.</param>
    /// <exception cref="ClusterException">It belongs to another cluster, or is another kind of store.</exception>
    public static async Task<RestoreSource> FromSnapshotAsync(
        string file,
        string prefix,
        Func<CancellationToken, Task<StoreIdentity?>> present,
        string caFile,
        string workFolder,
        TimeProvider time,
        CancellationToken cancel
    )
    {
        var source = await OpenAsync(await ScratchEtcd.FromSnapshotAsync(file, workFolder, time, cancel), prefix, workFolder, cancel);
        try
        {
            var here = await present(cancel);
            if (source.Identity.RefusalFor(here, caFile) is { } foreign)
                throw new ClusterException($"{file} cannot be used: {foreign}")
                {
                    Hint = "use a snapshot of this cluster, or put that cluster's pki folder in place first; nothing was touched",
                };
            // A cluster stays the owner of its own backups, and never becomes that of another's. On new machines it is a new one.
            if (here is not null && here.Owner.Uid != source.Identity.Owner.Uid)
                await here.Owner.AdoptAsync(source.Keys, prefix, cancel);
            if (here is { Remediations: { } log } && here.Uid == source.Identity.Uid)
                await source.Keys.PutAsync(log.Key, log.Value, cancel);
            if (here?.Quarantine is { } quarantine)
                await quarantine.WriteToAsync(source.Keys, cancel);
            return source;
        }
        catch
        {
            await source.DisposeAsync();
            throw;
        }
    }

    /// <param name="scratch">Belongs to the source from now on.</param>
    /// <param name="prefix">Where the API servers keep their objects in it.</param>
    /// <param name="workFolder">For the snapshot.</param>
    public static async Task<RestoreSource> OpenAsync(ScratchEtcd scratch, string prefix, string workFolder, CancellationToken cancel)
    {
        try
        {
            var identity = await StoreIdentity.ReadAsync(scratch.Client.KeyValues, prefix, cancel);
            return new(scratch, workFolder, identity, await scratch.Client.KeyValues.CurrentRevisionAsync(cancel));
        }
        catch
        {
            await scratch.DisposeAsync();
            throw;
        }
    }

    /// <summary>The snapshot to make members from. Ends the scratch etcd.</summary>
    /// <param name="revision">The restored cluster's initial revision.</param>
    public async Task<string> RaiseAsync(long revision, StoredFencing fencing, CancellationToken cancel)
    {
        await fencing.RemoveAsync(Keys, Identity.Registry, cancel);
        await RevisionRaise.RunAsync(_scratch, revision, cancel);
        var file = Path.Combine(_workFolder, "raised.db");
        await using (var stream = PrivateFile.Create(file))
            await _scratch.Client.Maintenance.SnapshotAsync(_scratch.Endpoint, stream, cancel);
        await _scratch.DisposeAsync();
        return file;
    }

    public ValueTask DisposeAsync() => _scratch.DisposeAsync();
}
