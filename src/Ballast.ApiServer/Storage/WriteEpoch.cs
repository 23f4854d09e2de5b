using Ballast.Etcd;

namespace Ballast.ApiServer.Storage;

/// <summary>
/// A single etcd key that every write is conditional on, but that no ordinary write changes. A server bumps it when one of its writes gets
/// no response. From then on no earlier write from any server can still commit, however long a frozen member or slow network delayed it.
/// Writes rejected this way definitely had no effect, and are resent in the new epoch. Safe for concurrent use.
/// </summary>
internal sealed class WriteEpoch(IKeyValues etcd)
{
    /// <summary>Beside etcd's <c>compact_rev_key</c>, which all servers share as well.</summary>
    private const string Key = "write_epoch_key";

    private const int MaxAttempts = 3;

    private long _current;

    /// <summary>The epoch as this server knows it: the revision of that key, or 0 if it knows of none.</summary>
    public KeyRevision Current => new(Key, Volatile.Read(ref _current));

    /// <summary>Adopts the epoch reported by a rejected write, even an older one: etcd may have been restored from a snapshot.</summary>
    public void Adopt(long revision) => Volatile.Write(ref _current, revision);

    /// <summary>Ends the epoch that a write was sent in, unless someone has done so.</summary>
    /// <returns>A revision after which that write can no longer be committed.</returns>
    /// <exception cref="EtcdException">It is unknown whether the epoch has ended.</exception>
    public async Task<long> EndAsync(long epoch, CancellationToken cancel)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                var result = await etcd.PutIfModRevisionAsync(Key, epoch, ReadOnlyMemory<byte>.Empty, 0, cancel).ConfigureAwait(false);
                if (result.Succeeded)
                    Adopt(result.Revision);
                else
                    Adopt(result.Current?.ModRevision ?? 0); // Another server, or our last attempt, has ended it.
                return result.Revision;
            }
            catch (EtcdException e) when (e.Error is EtcdError.Unknown && attempt < MaxAttempts)
            {
                // It does not matter whether this attempt was committed: if so, the next one fails its comparison.
            }
        }
    }
}
