using System.Globalization;
using System.Text;
using Ballast.ApiMachinery.Objects;
using Ballast.Etcd;

namespace Ballast.ApiServer.Storage.Overrides;

/// <summary>
/// Fences writes to the main etcd by Leases that are in another etcd. No transaction spans both, so each such Lease has a key in the main
/// etcd that stands in for it: its guard.
/// </summary>
/// <remarks>
/// Leader A has the Lease, which is at version 7. B takes over:
/// <code>
/// A's write      reads the guard (revision 100), then the Lease: A holds it
/// B's takeover   writes "7" into the guard (revision 101): version 7 of the Lease is revoked
/// A's write      is conditional on the guard's revision 100, and fails
/// B's takeover   writes the Lease (version 8)
/// </code>
/// If B's server dies before the last step, A still holds version 7, which is revoked. Its writes get 503 until it renews the Lease.
/// </remarks>
/// <param name="etcd">The main one.</param>
/// <param name="root">What every key starts with: <c>/registry/</c>.</param>
internal sealed class LeaseGuards(IKeyValues etcd, string root)
{
    private const string Prefix = "ballast/guards/";

    /// <summary>The value of a guard that revokes nothing.</summary>
    private const long NoVersion = 0;

    /// <summary>A condition on the guard that fails before the Lease gets another holder.</summary>
    /// <returns>Null if the caller has to read the Lease again.</returns>
    public async Task<WriteCondition?> ConditionAsync(IObjectStore leases, string key, WriteCondition held, CancellationToken cancel)
    {
        // "There is no guard" would not do as a condition: a takeover removes the guard when it is done, so that would be true again.
        var guard = await ReadAsync(key, cancel);
        var guardRevision = guard?.ModRevision ?? await TryWriteAsync(key, expected: 0, revoked: NoVersion, cancel);
        if (guardRevision is null)
            return null;

        var lease = await leases.GetAsync(key, ReadConsistency.Linearizable, cancel);
        if (lease is null || !held.IsMetBy(lease))
            return null;

        var isRevoked = guard is not null && guard.Value.Span.SequenceEqual(Encode(lease.Version));
        if (isRevoked)
            throw new StorageException(StorageError.Unavailable, $"the Lease {key} is changing its holder");
        return new WriteCondition(Prefix + key, guardRevision.Value);
    }

    /// <summary>Ends the holder's writes, if <paramref name="next"/> takes the Lease from it.</summary>
    /// <param name="leases">All Leases.</param>
    /// <param name="next">With the version that it replaces, and empty for a deletion.</param>
    /// <param name="cancel">Cancels the wait.</param>
    /// <returns>The guard, if it was written.</returns>
    public async Task<KeyRevision?> RevokeAsync(IObjectStore leases, StoredObject next, CancellationToken cancel)
    {
        var replacedVersion = next.Version;
        var cached = await leases.GetAsync(next.Key, ReadConsistency.Any, cancel);
        if (cached is not null && cached.Version == replacedVersion && IsRenewal(cached, next))
            return null;

        while (true)
        {
            var guard = await ReadAsync(next.Key, cancel);
            var lease = await leases.GetAsync(next.Key, ReadConsistency.Linearizable, cancel);

            // This write of the Lease will fail with a conflict. It must not overwrite the revocation of one that will succeed.
            if (lease?.Version != replacedVersion)
                return null;
            if (IsRenewal(lease, next))
                return null;

            var revision = await TryWriteAsync(next.Key, expected: guard?.ModRevision ?? 0, revoked: replacedVersion, cancel);
            if (revision is not null)
                return new KeyRevision(root + Prefix + next.Key, revision.Value);
        }
    }

    /// <summary>Call it once the Lease is written, so that deleted Leases leave nothing behind.</summary>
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

    private static bool IsRenewal(StoredObject lease, StoredObject next) => !next.Json.IsEmpty && HolderOf(lease) == HolderOf(next);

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
