using System.Globalization;
using System.Text;
using Ballast.ApiMachinery.Objects;
using Ballast.Etcd;

namespace Ballast.ApiServer.Storage.Overrides;

/// <summary>
/// Fences writes to the main etcd by Leases that are in another. Each such Lease has a key in the main etcd, its guard.
/// <code>
/// a fenced write: read the guard, then the Lease → commit only while the guard is unchanged
/// a new holder:   read the guard, then the Lease → write the Lease's version into the guard, which revokes it → write the Lease
/// </code>
/// A server that dies before the last step holds up the old holder until its next renewal.
/// </summary>
/// <param name="etcd">The main one.</param>
/// <param name="root">What every key starts with: <c>/registry/</c>.</param>
internal sealed class LeaseGuards(IKeyValues etcd, string root)
{
    private const string Prefix = "ballast/guards/";

    /// <summary>Holds no longer than the Lease has its holder. Null if the Lease has to be read again.</summary>
    public async Task<WriteCondition?> ConditionAsync(IObjectStore leases, string key, WriteCondition held, CancellationToken cancel)
    {
        // Its absence is no condition: it is absent again after a takeover.
        var guard = await ReadAsync(key, cancel);
        if ((guard?.ModRevision ?? await TryWriteAsync(key, 0, revoked: 0, cancel)) is not { } revision)
            return null;
        if (await leases.GetAsync(key, ReadConsistency.Linearizable, cancel) is not { } lease || !held.IsMetBy(lease))
            return null;
        return guard is not null && guard.Value.Span.SequenceEqual(Encode(lease.Version))
            ? throw new StorageException(StorageError.Unavailable, $"the Lease {key} is changing its holder")
            : new(Prefix + key, revision);
    }

    /// <summary>Ends the holder's writes, if <paramref name="next"/> takes the Lease from it.</summary>
    /// <param name="leases">All Leases.</param>
    /// <param name="next">With the version that it replaces, and empty for a deletion.</param>
    /// <param name="cancel">Cancels the wait.</param>
    /// <returns>The guard, if it was written.</returns>
    public async Task<KeyRevision?> RevokeAsync(IObjectStore leases, StoredObject next, CancellationToken cancel)
    {
        if (await leases.GetAsync(next.Key, ReadConsistency.Any, cancel) is { } cached && cached.Version == next.Version && Renews(cached))
            return null;
        while (true)
        {
            var guard = await ReadAsync(next.Key, cancel);
            var lease = await leases.GetAsync(next.Key, ReadConsistency.Linearizable, cancel);
            // A write that will fail must not replace another's revocation.
            if (lease?.Version != next.Version || Renews(lease))
                return null;
            if (await TryWriteAsync(next.Key, guard?.ModRevision ?? 0, next.Version, cancel) is { } revision)
                return new(root + Prefix + next.Key, revision);
        }

        bool Renews(StoredObject lease) => !next.Json.IsEmpty && HolderOf(lease) == HolderOf(next);
    }

    /// <summary>Once the Lease is written, so that deleted Leases leave nothing behind.</summary>
    public async Task RemoveAsync(KeyRevision guard, CancellationToken cancel)
    {
        try
        {
            await etcd.DeleteIfModRevisionAsync(guard.Key, guard.ModRevision, cancel);
        }
        catch (EtcdException)
        {
            // The client's write was made, and the guard revokes only a version that is gone.
        }
    }

    private static string HolderOf(StoredObject lease) => lease.ToDocument().ObjectAt("spec").StringAt("holderIdentity") ?? "";

    private static byte[] Encode(long version) => Encoding.ASCII.GetBytes(version.ToString(CultureInfo.InvariantCulture));

    private Task<EtcdKeyValue?> ReadAsync(string key, CancellationToken cancel) =>
        OrUnavailable(etcd.GetAsync(root + Prefix + key, cancel));

    private async Task<long?> TryWriteAsync(string key, long expected, long revoked, CancellationToken cancel)
    {
        var result = await OrUnavailable(etcd.PutIfModRevisionAsync(root + Prefix + key, expected, Encode(revoked), 0, cancel));
        return result.Succeeded ? result.Revision : null;
    }

    /// <summary>Whatever became of the guard, the client's own write has not been sent.</summary>
    private static async Task<T> OrUnavailable<T>(Task<T> call)
    {
        try
        {
            return await call;
        }
        catch (EtcdException failure)
        {
            throw new StorageException(StorageError.Unavailable, failure.Message, failure);
        }
    }
}
