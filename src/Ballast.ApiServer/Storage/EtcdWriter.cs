using Ballast.ApiMachinery.Objects;
using Ballast.Etcd;

namespace Ballast.ApiServer.Storage;

/// <summary>
/// Sends a resource's writes to etcd, and finds out what became of one whose response was lost. The outcome is never guessed, and no
/// write is applied twice.
/// </summary>
/// <remarks>
/// A write that has timed out may have been committed, or may still be on its way. For example:
/// <code>
/// revision 10  The object is at this revision. We send an update, conditional on it. No response comes.
/// revision 11  etcd commits something for the key: our update, or another client's.
/// revision 12  Another client updates the object.
/// revision 13  We end the WriteEpoch. From here on, our update can no longer commit.
/// </code>
/// Every value that we write has a unique <see cref="WriteMark"/>, so we can now look for ours:
/// <code>
/// the key has our value                         committed
/// the key is still at revision 10               not committed: send it once more
/// the key had our value at revision 11 or 12    committed, and overwritten since
/// it had not                                    not committed: send it once more, which will be a conflict
/// the key's history is not available            unknown: the client gets 504
/// </code>
/// A write that fails with <see cref="EtcdError.NoSpace"/> is looked for too, because etcd may have applied it before it raised the alarm.
/// </remarks>
/// <param name="etcd">Where the keys are.</param>
/// <param name="epoch">Shared by all resources.</param>
/// <param name="codec">The resource's keys and values.</param>
/// <param name="registry">What the keys of conditions start with: <c>/registry/</c>.</param>
/// <param name="resource">For the metrics.</param>
/// <param name="metrics">Shared by all resources.</param>
/// <param name="history">Null if the resource's changes are not cached.</param>
internal sealed class EtcdWriter(
    IKeyValues etcd,
    WriteEpoch epoch,
    string registry,
    ValueCodec codec,
    GroupResource resource,
    StorageMetrics metrics,
    IKeyHistory? history
)
{
    /// <summary>Each change costs one read of an old revision. If the object has changed more often, the outcome is unknown.</summary>
    private const int MaxChangesToSearch = 16;

    /// <summary>Writes the key if it still is at <paramref name="expected"/> (0: there is none).</summary>
    /// <returns>The object as its readers get it.</returns>
    /// <exception cref="StorageException">See <see cref="IObjectStore"/>.</exception>
    public async Task<StoredObject> PutAsync(
        string key,
        long expected,
        ReadOnlyMemory<byte> json,
        long lease,
        IReadOnlyList<WriteCondition> conditions,
        CancellationToken cancel
    )
    {
        var (marked, asRead) = codec.Encode(key, json);
        var write = new Write(
            Operation: expected == 0 ? "create" : "update",
            key,
            expected,
            conditions,
            SendAsync: compares => etcd.PutIfModRevisionAsync(codec.Root + key, expected, marked, lease, cancel, compares),
            SearchAsync: (since, until) => SearchForPutAsync(key, expected, marked, since, until, cancel)
        );
        var revision = await WriteAsync(write, cancel).ConfigureAwait(false);
        return codec.Recent.Share(StoredObject.FromStored(key, revision, asRead.Span, prefix: codec.PrefixOf(marked)));
    }

    /// <summary>Removes the key if it still is at <paramref name="expected"/>.</summary>
    /// <returns>The revision of the removal.</returns>
    /// <exception cref="StorageException">See <see cref="IObjectStore"/>.</exception>
    public async Task<long> DeleteAsync(string key, long expected, IReadOnlyList<WriteCondition> conditions, CancellationToken cancel)
    {
        var write = new Write(
            Operation: "delete",
            key,
            expected,
            conditions,
            SendAsync: compares => etcd.DeleteIfModRevisionAsync(codec.Root + key, expected, cancel, compares),
            SearchAsync: (since, until) => SearchForDeletionAsync(key, expected, since, until, cancel)
        );
        try
        {
            return await WriteAsync(write, cancel).ConfigureAwait(false);
        }
        catch (StorageException refused) when (IsRefusedForSpace(refused))
        {
            // Deleting is how space is freed, but a full etcd refuses every transaction that has a put. A deletion can do without
            // its puts: the history then lacks its author, and a Service's node ports are released later, by their repair loop.
            var withoutPuts = write with { SendAsync = compares => write.SendAsync(WithoutPuts(compares)) };
            return await WriteAsync(withoutPuts, cancel).ConfigureAwait(false);
        }
    }

    private static IReadOnlyList<KeyRevision> WithoutPuts(IReadOnlyList<KeyRevision> compares) =>
        [.. compares.Select(compare => compare with { NewValue = null })];

    private static bool IsRefusedForSpace(StorageException failure) =>
        failure is { Error: StorageError.Unavailable, InnerException: EtcdException { Error: EtcdError.NoSpace } };

    /// <returns>The revision at which the write was committed.</returns>
    private async Task<long> WriteAsync(Write write, CancellationToken cancel)
    {
        // The write has not been sent yet, so it can only be committed after this revision.
        var since = Math.Max(write.Expected, history?.Revision ?? 0);
        var wasResent = false;
        while (true)
        {
            var sentInEpoch = epoch.Current;
            try
            {
                var result = await SendAsync(write, sentInEpoch).ConfigureAwait(false);
                if (result.Succeeded)
                    return result.Revision;

                var actualEpoch = result.Others[0];
                if (actualEpoch == sentInEpoch.ModRevision)
                    throw await ExplainRefusalAsync(write, result, cancel).ConfigureAwait(false);

                // Some server has ended the epoch. The write had no effect, so the loop sends it again in the new one.
                epoch.Adopt(actualEpoch);
            }
            catch (StorageException full) when (IsRefusedForSpace(full))
            {
                // etcd has answered, so the write is not on its way any more, and the epoch need not end.
                var outcome = await FindOutcomeAsync(write, since, etcd.CurrentRevisionAsync(cancel)).ConfigureAwait(false);
                if (outcome.State == CommitState.Committed)
                    return outcome.Revision;
                if (outcome.State == CommitState.Unknown)
                    throw new StorageException(StorageError.Unknown, full.Message, full);
                throw;
            }
            catch (StorageException lost) when (lost.Error == StorageError.Unknown)
            {
                var outcome = await FindOutcomeAsync(write, since, epoch.EndAsync(sentInEpoch.ModRevision, cancel)).ConfigureAwait(false);
                if (outcome.State == CommitState.Committed)
                    return outcome.Revision;
                if (outcome.State == CommitState.Unknown)
                    throw;
                if (wasResent)
                    throw new StorageException(StorageError.Unavailable, lost.Message, lost);
                wasResent = true;
            }
        }
    }

    /// <summary>The result's <c>Others</c> has the revisions that etcd found: first the epoch's, then one for each condition.</summary>
    private Task<TransactionResult> SendAsync(Write write, KeyRevision inEpoch) =>
        metrics.MeasureAsync(write.Operation, resource, () => write.SendAsync([inEpoch, .. write.Conditions.Select(Encode)]));

    private KeyRevision Encode(WriteCondition condition)
    {
        if (condition.IsAuthor)
            return WriteAuthor.Of(registry, condition.Key);

        var key = registry + condition.Key;
        if (condition.Replacement is { } replacement)
        {
            var encoded = codec.For(registry, replacement.Resource).Encode(condition.Key, replacement.Json);
            return new KeyRevision(key, condition.Version, encoded.Value);
        }
        return new KeyRevision(key, condition.Version) { IsDeleted = condition.IsDeleted, ValuePrefix = condition.ValuePrefix };
    }

    /// <param name="write">The write to look for.</param>
    /// <param name="since">A revision from before it was sent.</param>
    /// <param name="lastPossibleRevision">Gives a revision after which the write can no longer be committed.</param>
    private static async Task<Outcome> FindOutcomeAsync(Write write, long since, Task<long> lastPossibleRevision)
    {
        try
        {
            var until = await lastPossibleRevision.ConfigureAwait(false);
            return await write.SearchAsync(since, until).ConfigureAwait(false);
        }
        catch (EtcdException)
        {
            return Outcome.Unknown; // The caller reports the write's own failure.
        }
    }

    private async Task<Outcome> SearchForPutAsync(
        string key,
        long expected,
        ReadOnlyMemory<byte> marked,
        long since,
        long until,
        CancellationToken cancel
    )
    {
        var current = await etcd.GetAsync(codec.Root + key, cancel).ConfigureAwait(false);
        if (current is not null && marked.Span.SequenceEqual(current.Value.Span))
            return Outcome.CommittedAt(current.ModRevision);
        if (expected > 0 && current?.ModRevision == expected)
            return Outcome.NotCommitted;

        // Somebody else has written the key, either before us or after us. Only its old values tell which.
        var changes = await ChangesAsync(key, since, until, cancel).ConfigureAwait(false);
        if (changes is null || changes.Count > MaxChangesToSearch)
            return Outcome.Unknown;
        foreach (var change in changes.Where(change => !change.IsDelete))
        {
            var atRevision = new RangeOptions(change.Version);
            var old = await etcd.RangeAsync(KeyRange.Single(codec.Root + key), atRevision, cancel).ConfigureAwait(false);
            if (old.KeyValues.Count > 0 && marked.Span.SequenceEqual(old.KeyValues[0].Value.Span))
                return Outcome.CommittedAt(change.Version);
        }
        return Outcome.NotCommitted;
    }

    /// <summary>A deletion has no value, and so no mark. We can prove that it was not committed, but never that it was.</summary>
    private async Task<Outcome> SearchForDeletionAsync(string key, long expected, long since, long until, CancellationToken cancel)
    {
        var current = await etcd.GetAsync(codec.Root + key, cancel).ConfigureAwait(false);
        if (current?.ModRevision == expected)
            return Outcome.NotCommitted;

        var changes = await ChangesAsync(key, since, until, cancel).ConfigureAwait(false);
        if (changes is null)
            return Outcome.Unknown;

        // Our deletion is conditional on the expected revision, so it can only be the key's first change since.
        if (changes.Count > 0 && changes[0].IsDelete)
            return Outcome.Unknown;
        return Outcome.NotCommitted;
    }

    /// <returns>Null if the history is not available.</returns>
    private Task<IReadOnlyList<KeyChange>?> ChangesAsync(string key, long since, long until, CancellationToken cancel)
    {
        if (history is null || since == 0)
            return Task.FromResult<IReadOnlyList<KeyChange>?>(null);
        return history.ChangesAsync(key, since, until, cancel);
    }

    /// <summary>Names the comparison that has failed: one of the conditions, or else the key's own revision.</summary>
    private async Task<StorageException> ExplainRefusalAsync(Write write, TransactionResult result, CancellationToken cancel)
    {
        for (var i = 0; i < write.Conditions.Count; i++)
        {
            var condition = write.Conditions[i];
            var actual = result.Others[i + 1];
            if (condition.IsAuthor || actual == condition.Version)
                continue;
            var message = $"{condition.Key} is at {actual}, not at {condition.Version}";
            return new StorageException(StorageError.ConditionFailed, message) { Condition = condition };
        }

        var found = result.Current;
        if (found is null)
            return new StorageException(StorageError.NotFound, $"key {write.Key} not found");

        var current = await codec.DecodeAsync(found, cancel).ConfigureAwait(false);
        if (write.Expected == 0)
            return new StorageException(StorageError.KeyExists, $"key {write.Key} already exists") { Current = current };
        var conflict = $"key {write.Key} is at {found.ModRevision}, not at {write.Expected}";
        return new StorageException(StorageError.Conflict, conflict) { Current = current };
    }

    /// <summary>A put or a deletion.</summary>
    /// <param name="Operation">The label of its metrics.</param>
    /// <param name="Key">Below the resource's root.</param>
    /// <param name="Expected">The revision that the key must have; 0 if it must not exist.</param>
    /// <param name="Conditions">What must hold for other keys.</param>
    /// <param name="SendAsync">Sends the transaction once, with these further comparisons.</param>
    /// <param name="SearchAsync">Finds out whether it was committed between two revisions.</param>
    private readonly record struct Write(
        string Operation,
        string Key,
        long Expected,
        IReadOnlyList<WriteCondition> Conditions,
        Func<IReadOnlyList<KeyRevision>, Task<TransactionResult>> SendAsync,
        Func<long, long, Task<Outcome>> SearchAsync
    );

    private enum CommitState
    {
        Unknown,
        NotCommitted,
        Committed,
    }

    /// <param name="State">What became of the write.</param>
    /// <param name="Revision">Its revision, if it was committed.</param>
    private readonly record struct Outcome(CommitState State, long Revision)
    {
        public static readonly Outcome Unknown = new(CommitState.Unknown, 0);
        public static readonly Outcome NotCommitted = new(CommitState.NotCommitted, 0);

        public static Outcome CommittedAt(long revision) => new(CommitState.Committed, revision);
    }
}
