using Ballast.ApiMachinery.Objects;
using Ballast.Etcd;

namespace Ballast.ApiServer.Storage;

/// <summary>
/// Performs a resource's writes, and determines the outcome of one whose response was lost:
/// <code>
/// end the write epoch       → what was sent before cannot be carried out any more
/// look at the key           → it has this write's mark: made.  It is as it was: not made, so it is sent once more
/// look at the key's history → one of its changes has the mark: made.  None has: not made
/// </code>
/// If that is inconclusive, the outcome is reported as unknown. It is never guessed, and no write is applied twice.
/// A write that is answered with <see cref="EtcdError.NoSpace"/> is looked for in the same way.
/// </summary>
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
    /// <summary>Each is one read of an old revision; an object that changed more often since is a 504.</summary>
    private const int MostChangesLookedAt = 16;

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
        var revision = await WriteAsync(
                expected == 0 ? "create" : "update",
                key,
                expected,
                conditions,
                others => etcd.PutIfModRevisionAsync(codec.Root + key, expected, marked, lease, cancel, others),
                (since, until) => FindPutAsync(key, expected, marked, since, until, cancel),
                cancel
            )
            .ConfigureAwait(false);
        return codec.Recent.Share(StoredObject.FromStored(key, revision, asRead.Span, prefix: codec.PrefixOf(marked)));
    }

    /// <summary>Removes the key if it still is at <paramref name="expected"/>.</summary>
    /// <returns>The revision of the removal.</returns>
    /// <exception cref="StorageException">See <see cref="IObjectStore"/>.</exception>
    public async Task<long> DeleteAsync(string key, long expected, IReadOnlyList<WriteCondition> conditions, CancellationToken cancel)
    {
        try
        {
            return await SendAsync(others => others).ConfigureAwait(false);
        }
        catch (StorageException refused) when (IsRefusedForSpace(refused))
        {
            // Deleting is how space is freed, but a full etcd refuses every transaction that has a put. A deletion can do without
            // its puts: the history then lacks its author, and a Service's node ports are released later, by their repair loop.
            return await SendAsync(others => [.. others.Select(other => other with { NewValue = null })]).ConfigureAwait(false);
        }

        Task<long> SendAsync(Func<IReadOnlyList<KeyRevision>, IReadOnlyList<KeyRevision>> change) =>
            WriteAsync(
                "delete",
                key,
                expected,
                conditions,
                others => etcd.DeleteIfModRevisionAsync(codec.Root + key, expected, cancel, change(others)),
                (since, until) => FindDeletionAsync(key, expected, since, until, cancel),
                cancel
            );
    }

    private static bool IsRefusedForSpace(StorageException failure) =>
        failure is { Error: StorageError.Unavailable, InnerException: EtcdException { Error: EtcdError.NoSpace } };

    private async Task<long> WriteAsync(
        string operation,
        string key,
        long expected,
        IReadOnlyList<WriteCondition> conditions,
        Func<IReadOnlyList<KeyRevision>, Task<TransactionResult>> write,
        Func<long, long, Task<Outcome>> find,
        CancellationToken cancel
    )
    {
        // Where the history begins: the write has not been sent yet.
        var since = Math.Max(expected, history?.Revision ?? 0);
        for (var isAgain = false; ; )
        {
            var sentIn = epoch.Current;
            try
            {
                var result = await metrics
                    .MeasureAsync(operation, resource, () => write([sentIn, .. conditions.Select(Encode)]))
                    .ConfigureAwait(false);
                if (result.Succeeded)
                    return result.Revision;
                if (result.Others[0] == sentIn.ModRevision)
                    throw await RefusalAsync(key, expected, conditions, result, cancel).ConfigureAwait(false);
                epoch.Saw(result.Others[0]);
            }
            catch (StorageException full) when (IsRefusedForSpace(full))
            {
                // etcd has answered, so nothing is still on its way.
                switch (await FindAsync(etcd.CurrentRevisionAsync(cancel), since, find).ConfigureAwait(false))
                {
                    case { IsMade: true } made:
                        return made.Version;
                    case { IsMade: false }:
                        throw;
                    default:
                        throw new StorageException(StorageError.Unknown, full.Message, full);
                }
            }
            catch (StorageException lost) when (lost.Error == StorageError.Unknown)
            {
                switch (await FindAsync(epoch.EndAsync(sentIn.ModRevision, cancel), since, find).ConfigureAwait(false))
                {
                    case { IsMade: true } made:
                        return made.Version;
                    case { IsMade: false } when !isAgain:
                        isAgain = true;
                        break;
                    case { IsMade: false }:
                        throw new StorageException(StorageError.Unavailable, lost.Message, lost);
                    default:
                        throw;
                }
            }
        }
    }

    private KeyRevision Encode(WriteCondition condition) =>
        condition.IsAuthor ? WriteAuthor.Of(registry, condition.Key)
        : condition.Replacement is var (other, json)
            ? new(registry + condition.Key, condition.Version, codec.For(registry, other).Encode(condition.Key, json).Value)
        : new(registry + condition.Key, condition.Version) { IsDeleted = condition.IsDeleted, ValuePrefix = condition.ValuePrefix };

    /// <param name="end">Gives a revision after which the write can no longer be carried out.</param>
    private static async Task<Outcome> FindAsync(Task<long> end, long since, Func<long, long, Task<Outcome>> find)
    {
        try
        {
            var until = await end.ConfigureAwait(false);
            return await find(since, until).ConfigureAwait(false);
        }
        catch (EtcdException)
        {
            return Outcome.Unknown; // the caller reports the write's own failure
        }
    }

    private async Task<Outcome> FindPutAsync(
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
            return Outcome.Made(current.ModRevision);
        if (expected > 0 && current?.ModRevision == expected)
            return Outcome.NotMade;
        if (await ChangesAsync(key, since, until, cancel).ConfigureAwait(false) is not { Count: <= MostChangesLookedAt } changes)
            return Outcome.Unknown;
        foreach (var change in changes.Where(c => !c.IsDelete))
        {
            var then = await etcd.RangeAsync(KeyRange.Single(codec.Root + key), new RangeOptions(change.Version), cancel)
                .ConfigureAwait(false);
            if (then.KeyValues.Count > 0 && marked.Span.SequenceEqual(then.KeyValues[0].Value.Span))
                return Outcome.Made(change.Version);
        }
        return Outcome.NotMade;
    }

    /// <summary>A delete carries no write mark, so another writer may have removed the object.</summary>
    private async Task<Outcome> FindDeletionAsync(string key, long expected, long since, long until, CancellationToken cancel)
    {
        var current = await etcd.GetAsync(codec.Root + key, cancel).ConfigureAwait(false);
        if (current?.ModRevision == expected)
            return Outcome.NotMade;
        var changes = await ChangesAsync(key, since, until, cancel).ConfigureAwait(false);
        // Only the first change since can be this removal.
        return changes is null or [{ IsDelete: true }, ..] ? Outcome.Unknown : Outcome.NotMade;
    }

    private Task<IReadOnlyList<KeyChange>?> ChangesAsync(string key, long since, long until, CancellationToken cancel) =>
        history is null || since == 0 ? Task.FromResult<IReadOnlyList<KeyChange>?>(null) : history.ChangesAsync(key, since, until, cancel);

    private async Task<StorageException> RefusalAsync(
        string key,
        long expected,
        IReadOnlyList<WriteCondition> conditions,
        TransactionResult result,
        CancellationToken cancel
    )
    {
        for (var i = 0; i < conditions.Count; i++)
        {
            if (!conditions[i].IsAuthor && result.Others[i + 1] != conditions[i].Version)
                return new(
                    StorageError.ConditionFailed,
                    $"{conditions[i].Key} is at {result.Others[i + 1]}, not at {conditions[i].Version}"
                )
                {
                    Condition = conditions[i],
                };
        }
        if (result.Current is not { } found)
            return new(StorageError.NotFound, $"key {key} not found");
        var current = await codec.DecodeAsync(found, cancel).ConfigureAwait(false);
        return expected == 0
            ? new(StorageError.KeyExists, $"key {key} already exists") { Current = current }
            : new(StorageError.Conflict, $"key {key} is at {found.ModRevision}, not at {expected}") { Current = current };
    }

    /// <param name="IsMade">Null if the outcome is unknown.</param>
    /// <param name="Version">The revision of the write, if it was made.</param>
    private readonly record struct Outcome(bool? IsMade, long Version)
    {
        public static readonly Outcome Unknown = new(null, 0);
        public static readonly Outcome NotMade = new(false, 0);

        public static Outcome Made(long version) => new(true, version);
    }
}
