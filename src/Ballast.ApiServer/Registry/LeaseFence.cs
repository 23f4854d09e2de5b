using System.Diagnostics.CodeAnalysis;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Storage;

namespace Ballast.ApiServer.Registry;

/// <summary>
/// The Lease that a client acts under, and its expected holder. etcd checks the Lease in the same transaction as each write, so no write
/// from a deposed leader commits after its successor has started.
/// </summary>
/// <remarks>
/// etcd cannot look into an object, so it compares one of two things:
/// <list type="bullet">
/// <item>The first bytes of the value, if the holder is stored there (see <see cref="LeadingField"/>). Renewals do not change them.</item>
/// <item>Otherwise the Lease's revision. Every renewal changes that, so the write may fail although the holder is the same.</item>
/// </list>
/// </remarks>
/// <param name="leases">All Leases.</param>
/// <param name="ns">The Lease's namespace.</param>
/// <param name="name">The Lease's name.</param>
/// <param name="holder">What its <c>spec.holderIdentity</c> must be.</param>
public sealed class LeaseFence(IObjectStore leases, string ns, string name, string holder)
{
    private readonly string _key = $"{ns}/{name}";

    /// <summary>The condition that the Lease still has its holder.</summary>
    /// <param name="failures">How often etcd has refused this write because the Lease had changed.</param>
    /// <param name="cancel">Cancels the wait.</param>
    /// <exception cref="StatusException">412 <c>LeaseLost</c>.</exception>
    public async ValueTask<WriteCondition> ConditionAsync(int failures, CancellationToken cancel)
    {
        var lease = await leases.GetAsync(_key, ReadConsistency.Any, cancel).ConfigureAwait(false);
        if (failures > 0 && IsHeld(lease))
            lease = await AwaitFreshLeaseAsync(lease, reads: failures, cancel).ConfigureAwait(false);

        // The cache may not have seen yet that this client has become the leader. Only the newest Lease can refuse it.
        if (!IsHeld(lease))
            lease = await leases.GetAsync(_key, ReadConsistency.Linearizable, cancel).ConfigureAwait(false);
        if (!IsHeld(lease))
            throw StatusException.LeaseLost(ns, name, holder);

        return new WriteCondition($"leases/{_key}", lease.Version) { ValuePrefix = lease.ValuePrefix, Accepts = IsHeld };
    }

    /// <summary>Waits for the Lease's next renewal, but no longer than a few consistent reads take.</summary>
    /// <remarks>
    /// Suppose that each request to etcd takes 2 s, and the holder renews every 2 s. Reading the Lease and then writing takes 4 s, so a
    /// renewal always gets in between, and the write never succeeds. But the holder sends a renewal only after the last one was answered.
    /// A write that we send as soon as we see that last one in the watch therefore reaches etcd first.
    /// <para>
    /// With a fast etcd, waiting 2 s for a renewal would be a waste. The reads end the wait sooner: after one read at the write's first
    /// failure, after two at its second, and so on.
    /// </para>
    /// </remarks>
    private async Task<StoredObject?> AwaitFreshLeaseAsync(StoredObject cached, int reads, CancellationToken cancel)
    {
        using var race = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var renewal = AwaitRenewalAsync(cached, race.Token);
        var reading = ReadRepeatedlyAsync(reads, race.Token);
        var winner = await Task.WhenAny(renewal, reading).ConfigureAwait(false);

        await race.CancelAsync().ConfigureAwait(false);
        Task both = Task.WhenAll(renewal, reading);
        await both.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // The loser ends with a cancellation.
        return await winner.ConfigureAwait(false);
    }

    /// <returns>Null if the watch has ended without an event.</returns>
    private async Task<StoredObject?> AwaitRenewalAsync(StoredObject cached, CancellationToken cancel)
    {
        try
        {
            var query = new WatchQuery(_key, cached.Version) { Predicate = lease => lease.Key == _key };
            await foreach (var _ in leases.WatchAsync(query, cancel).ConfigureAwait(false))
                return await leases.GetAsync(_key, ReadConsistency.Any, cancel).ConfigureAwait(false);
        }
        catch (StorageException ended) when (ended.Error is StorageError.Compacted or StorageError.SlowWatcher)
        {
            // The caller reads the Lease instead.
        }
        return null;
    }

    private async Task<StoredObject?> ReadRepeatedlyAsync(int reads, CancellationToken cancel)
    {
        StoredObject? lease = null;
        for (var i = 0; i < reads; i++)
            lease = await leases.GetAsync(_key, ReadConsistency.Linearizable, cancel).ConfigureAwait(false);
        return lease;
    }

    private bool IsHeld([NotNullWhen(true)] StoredObject? lease) => lease is not null && HolderOf(lease) == holder;

    /// <summary>The stored object keeps the result, so a Lease is parsed once for each renewal, and not for each write.</summary>
    private static string HolderOf(StoredObject lease)
    {
        var fields = lease.FieldsFor(typeof(LeaseFence), static document => new Dictionary<string, string>
        {
            ["holder"] = document.Text("spec", "holderIdentity"),
        });
        return fields["holder"];
    }
}
