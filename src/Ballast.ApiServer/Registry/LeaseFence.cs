using System.Diagnostics.CodeAnalysis;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Storage;

namespace Ballast.ApiServer.Registry;

/// <summary>
/// The Lease that a client acts under, and its expected holder. etcd checks the Lease in the same transaction as each write, so no write
/// from a deposed leader commits after its successor has started. It checks the holder where that is the Lease's
/// <see cref="LeadingField"/>, and else the revision, which each renewal changes.
/// </summary>
/// <param name="leases">All Leases.</param>
/// <param name="ns">The Lease's namespace.</param>
/// <param name="name">The Lease's name.</param>
/// <param name="holder">What its <c>spec.holderIdentity</c> must be.</param>
public sealed class LeaseFence(IObjectStore leases, string ns, string name, string holder)
{
    private readonly string _key = $"{ns}/{name}";

    /// <summary>The condition that the Lease still has its holder. Only the newest Lease can refuse.</summary>
    /// <param name="failures">How often etcd has found this write's condition outdated.</param>
    /// <param name="cancel">Cancels the wait.</param>
    /// <exception cref="StatusException">412 <c>LeaseLost</c>.</exception>
    public async ValueTask<WriteCondition> ConditionAsync(int failures, CancellationToken cancel)
    {
        var lease = await leases.GetAsync(_key, ReadConsistency.Any, cancel).ConfigureAwait(false);
        if (failures > 0 && IsHeld(lease))
            lease = await FreshAsync(lease, reads: failures, cancel).ConfigureAwait(false);
        if (!IsHeld(lease))
            lease = await leases.GetAsync(_key, ReadConsistency.Linearizable, cancel).ConfigureAwait(false);
        return IsHeld(lease)
            ? new($"leases/{_key}", lease.Version) { ValuePrefix = lease.ValuePrefix, Accepts = IsHeld }
            : throw StatusException.LeaseLost(ns, name, holder);
    }

    /// <summary>
    /// While etcd is slow, the Lease is renewed again before a read and a write are through. But its holder sends a renewal only after the
    /// answer to the last, so a write that leaves with the last one's watch event is ahead of the next. The reads limit the wait for that
    /// event to etcd's own pace.
    /// </summary>
    private async Task<StoredObject?> FreshAsync(StoredObject cached, int reads, CancellationToken cancel)
    {
        using var decided = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Task<StoredObject?>[] both = [NextAsync(cached, decided.Token), ReadAsync(reads, decided.Token)];
        var first = await Task.WhenAny(both).ConfigureAwait(false);
        await decided.CancelAsync().ConfigureAwait(false);
        await ((Task)Task.WhenAll(both)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await first.ConfigureAwait(false);
    }

    private async Task<StoredObject?> NextAsync(StoredObject cached, CancellationToken cancel)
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

    private async Task<StoredObject?> ReadAsync(int times, CancellationToken cancel)
    {
        StoredObject? lease;
        do lease = await leases.GetAsync(_key, ReadConsistency.Linearizable, cancel).ConfigureAwait(false);
        while (--times > 0);
        return lease;
    }

    private bool IsHeld([NotNullWhen(true)] StoredObject? lease) => lease is not null && HolderOf(lease) == holder;

    /// <summary>Read from the bytes once per renewal.</summary>
    private static string HolderOf(StoredObject lease) =>
        lease.FieldsFor(typeof(LeaseFence), static document => new Dictionary<string, string>
        {
            ["holder"] = document.Text("spec", "holderIdentity"),
        })["holder"];
}
