using System.Text.Json.Nodes;
using Ballast.ApiServer.Storage;

namespace Ballast.ApiServer.Registry;

/// <summary>Commits an admitted write as one etcd transaction, together with all that must hold for it.</summary>
/// <remarks>
/// Besides the object, the transaction may have:
/// <list type="bullet">
/// <item>The new usage of the quotas that the write is charged to, on the condition that they have not changed.</item>
/// <item>The condition that a fenced client still holds its Lease.</item>
/// </list>
/// If a quota, the Lease or an allocation has changed, it is read again, and the transaction is sent again. Any other failure goes to the
/// caller: the object has changed, or one of <see cref="Conditions"/> does not hold. A dry run differs from a real write only in this
/// class.
/// </remarks>
internal readonly record struct WriteTransaction(IObjectStore Objects, ResourceRequest Request)
{
    public IReadOnlyList<WriteCondition> Conditions { get; init; } = [];

    /// <summary>Null if the write uses no quota.</summary>
    public IWriteCharge? Charge { get; init; }

    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <param name="write">May be called several times, and takes effect once.</param>
    /// <param name="cancel">Cancels the wait, not the write.</param>
    /// <exception cref="ApiMachinery.Objects.StatusException">The client does not hold its Lease, or a quota has run out.</exception>
    public Task<T> CommitAsync<T>(Func<IObjectWriter, Task<T>> write, CancellationToken cancel)
    {
        // The permit limits this server's work on large objects. What remains is waiting for etcd.
        Request.Permit?.Dispose();
        if (Request.DryRun)
            return write(Objects.DryRun());

        var conditions = Conditions;
        if (Request.Author is not null)
            conditions = [.. conditions, WriteCondition.By(Request.Author)];

        if (Charge is not null || Request.Fence is not null)
            return CommitWithQuotasAndFenceAsync(write, conditions, cancel);
        if (conditions.Count > 0)
            return write(Objects.While(conditions));
        return write(Objects);
    }

    /// <summary>Commits a write together with what it allocates or releases, such as a Service's address and ports.</summary>
    /// <param name="document">Null for a deletion. It stays as it is.</param>
    /// <param name="commit">Gets this transaction with the effects, and the document with its allocations.</param>
    public async Task<T> WithEffectsAsync<T>(
        IWriteEffects effects,
        JsonObject? document,
        JsonObject? old,
        Func<WriteTransaction, ReadOnlyMemory<byte>, Task<T>> commit,
        CancellationToken cancel
    )
    {
        while (true)
        {
            var began = Time.GetTimestamp();
            var completed = document?.DeepClone().AsObject();
            var allocations = await effects.PrepareAsync(Request, completed, old, cancel);
            var transaction = this with { Conditions = [.. Conditions, .. allocations] };
            try
            {
                return await commit(transaction, completed is null ? default : StoredUpdates.Encode(completed));
            }
            catch (StorageException taken) when (taken.Error == StorageError.ConditionFailed && allocations.Contains(taken.Condition))
            {
                await BackOffAsync(began, cancel); // Another write has allocated or released first.
            }
        }
    }

    private async Task<T> CommitWithQuotasAndFenceAsync<T>(
        Func<IObjectWriter, Task<T>> write,
        IReadOnlyList<WriteCondition> conditions,
        CancellationToken cancel
    )
    {
        using var quotaLock = Charge is null ? null : await Charge.LockAsync(cancel);
        IReadOnlyList<WriteCondition>? quotas = null;
        var leaseFailures = 0;
        while (true)
        {
            var began = Time.GetTimestamp();
            quotas ??= Charge is null ? [] : await Charge.PrepareAsync(cancel);

            // The Lease is the first condition, so that it is the one reported if several fail.
            WriteCondition? lease = null;
            List<WriteCondition> all = [];
            if (Request.Fence is not null)
            {
                lease = await Request.Fence.ConditionAsync(leaseFailures, cancel);
                all.Add(lease.Value);
            }
            all.AddRange(conditions);
            all.AddRange(quotas);

            try
            {
                return await write(Objects.While(all));
            }
            catch (StorageException failed) when (failed.Error == StorageError.ConditionFailed && failed.Condition == lease)
            {
                leaseFailures++; // The Lease was renewed or has a new holder. The next round finds out which.
            }
            catch (StorageException failed) when (failed.Error == StorageError.ConditionFailed && quotas.Contains(failed.Condition))
            {
                quotas = null; // Another server or the controller has written a quota.
                await BackOffAsync(began, cancel);
            }
        }
    }

    /// <summary>
    /// Waits for a random part of the time that the attempt took. Two writers whose attempts take equally long would otherwise stay in
    /// step, and the one that is a little behind would lose every time.
    /// </summary>
    private Task BackOffAsync(long began, CancellationToken cancel) =>
        Task.Delay(Time.GetElapsedTime(began) * Random.Shared.NextDouble(), Time, cancel);
}
