using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Apply;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Storage;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Registry;

/// <summary>
/// The store of every resource: what is particular to one comes from its strategy. A write takes these steps:
/// <code>
/// default → track managed fields → mutating admission → prepare → validate → validating admission → allocate → commit
/// </code>
/// An update or deletion is first tried on the object as the cache has it; what fails on that is retried on the newest, so that a stale
/// cache costs a retry and never a wrong answer. A creation is retried if its generated name is taken, or its namespace has changed.
/// </summary>
public sealed class ResourceStore(
    ResourceDefinition definition,
    IObjectStore objects,
    IResourceCatalog catalog,
    IWriteAdmission admission,
    TimeProvider time,
    ILogger<ResourceStore> log
) : IResourceStore
{
    private static readonly GroupResource NamespaceResource = new("", "namespaces");

    private readonly WritePreparation _preparation = new(definition, time);
    private readonly FieldOwnership _ownership = new(definition, catalog, time, log);

    public ResourceDefinition Definition => definition;

    public IObjectStore Objects => objects;

    private IObjectStore Namespaces => catalog.Find(NamespaceResource)!.Objects;

    // Not async: the state machine would keep the tree alive until the write ends.
    public Task<StoredObject> CreateAsync(ResourceRequest request, JsonObject document, CancellationToken cancel) =>
        CreateAsync(request, new Draft(document), cancel);

    public async Task<(StoredObject Object, bool Created)> UpdateAsync(
        ResourceRequest request,
        Func<JsonObject?, ValueTask<JsonObject>> change,
        CancellationToken cancel
    )
    {
        var strategy = StrategyOf(request.Subresource);
        var current = await ReadAsync(request, ReadConsistency.Any, cancel);
        var isNewest = false;
        while (true)
        {
            await AcquirePermitAsync(request, current, cancel);
            if (current is null && isNewest)
            {
                if (!(strategy.AllowCreateOnUpdate || request.IsApply) || request.Subresource.Length > 0)
                    throw StatusException.NotFound(definition.GroupResource, request.Name);
                try
                {
                    return (await CreateOnUpdateAsync(request, change, cancel), true);
                }
                catch (StatusException taken) when (taken.Reason == "AlreadyExists")
                {
                    // Another client was faster, so this is an update after all.
                    if ((current = await ReadAsync(request, ReadConsistency.Linearizable, cancel)) is null)
                        throw;
                    continue;
                }
            }
            try
            {
                if (current is not null)
                {
                    var commit = await BeginUpdateAsync(request, strategy, current, isNewest, change, cancel);
                    if (await commit is { } done)
                        return (done, false);
                }
            }
            catch (StorageException lost) when (lost is { Error: StorageError.Conflict, Current: { } newer })
            {
                current = newer;
                isNewest = true;
                continue;
            }
            catch (StorageException large) when (MayFitWithoutManagedFields(large, request))
            {
                request = request with { DropsManagedFields = true };
                continue;
            }
            catch (StorageException gone) when (gone.Error == StorageError.NotFound)
            {
                current = null;
                isNewest = true;
                continue;
            }
            catch (StorageException failure)
            {
                throw failure.ToStatus(definition.GroupResource, request.Name);
            }
            catch (StatusException) when (!isNewest)
            {
                // Only the newest object decides. If that was the one, webhooks are not asked a second time.
                if (await IsNewestAsync(request, current, cancel))
                    throw;
            }
            (current, isNewest) = (await ReadAsync(request, ReadConsistency.Linearizable, cancel), true);
        }
    }

    public async Task<(StoredObject Object, bool Gone)> DeleteAsync(
        ResourceRequest request,
        DeleteOptions options,
        CancellationToken cancel
    )
    {
        var current = await ReadAsync(request, ReadConsistency.Any, cancel);
        var isNewest = false;
        while (true)
        {
            await AcquirePermitAsync(request, current, cancel);
            try
            {
                if (current is not null && await TryDeleteAsync(request, current, isNewest, options, cancel) is { } done)
                    return done;
                if (isNewest)
                    throw StatusException.NotFound(definition.GroupResource, request.Name);
            }
            catch (StorageException lost) when (lost is { Error: StorageError.Conflict, Current: { } newer })
            {
                current = newer;
                isNewest = true;
                continue;
            }
            catch (StorageException failure) when (failure.Error != StorageError.NotFound || isNewest)
            {
                throw failure.ToStatus(definition.GroupResource, request.Name);
            }
            catch (Exception stale) when (!isNewest && stale is StatusException or StorageException)
            {
                if (stale is StatusException && await IsNewestAsync(request, current, cancel))
                    throw;
            }
            (current, isNewest) = (await ReadAsync(request, ReadConsistency.Linearizable, cancel), true);
        }
    }

    private async Task<StoredObject> CreateAsync(ResourceRequest request, Draft draft, CancellationToken cancel)
    {
        if (definition.IsTerminating)
            throw new AdmissionAttributes(AdmissionOperation.Create, definition, request, draft.Document, null).Forbid(
                "create not allowed while custom resource definition is terminating"
            );
        _preparation.DefaultCreate(request, draft.Document);
        // Here and on updates before the server adds anything: that belongs to nobody.
        await _ownership.TrackAsync(request, null, draft.Document, cancel);
        var sameNamespace = await NamespaceConditionAsync(request, isRetry: false, cancel);
        await admission.MutateAsync(new(AdmissionOperation.Create, definition, request, draft.Document, null), cancel);
        var gated = _preparation.PrepareCreate(request, draft.Document);

        var prefix = draft.Document.Name.Length == 0 ? draft.Document.Metadata.StringAt("generateName") ?? "" : "";
        for (var attempt = 1; ; )
        {
            if (prefix.Length > 0)
                draft.Document.Name = NameGenerator.Generate(prefix);
            _preparation.ValidateCreate(request, draft.Document, gated);
            var transaction = await AdmitCreateAsync(request, draft.Document, cancel);
            try
            {
                return await CommitDraftAsync(transaction with { Conditions = sameNamespace }, draft, cancel);
            }
            catch (StorageException taken)
                when (taken.Error == StorageError.KeyExists && prefix.Length > 0 && attempt < NameGenerator.MaxTries)
            {
                attempt++;
            }
            catch (StorageException large) when (MayFitWithoutManagedFields(large, request))
            {
                request = request with { DropsManagedFields = true };
                draft.Document.Metadata.Remove("managedFields");
            }
            catch (StorageException moved) when (moved.Error == StorageError.ConditionFailed)
            {
                // The namespace changed since admission saw it, so rerun admission. Webhooks and policies must not mutate twice.
                _ = await Namespaces.GetAsync(request.Namespace, ReadConsistency.Linearizable, cancel);
                sameNamespace = await NamespaceConditionAsync(request, isRetry: true, cancel);
                await admission.MutateAsync(
                    new(AdmissionOperation.Create, definition, request with { SkipsDynamicAdmission = true }, draft.Document, null),
                    cancel
                );
            }
            catch (StorageException failure)
            {
                throw failure.ToStatus(definition.GroupResource, draft.Document.Name);
            }
        }
    }

    private async Task<StoredObject> CreateOnUpdateAsync(
        ResourceRequest request,
        Func<JsonObject?, ValueTask<JsonObject>> change,
        CancellationToken cancel
    )
    {
        await request.Authorize("create");
        var made = await change(null);
        // A late update must not bring back a deleted binding. Clients of 0.11.0 may count on that for a Lease or an Event.
        if (made.Uid is [_, ..] uid && definition.Resource is not ("leases" or "events"))
            throw StatusException.Conflict(definition.GroupResource, request.Name, $"the object with the UID {uid} no longer exists");
        made.Metadata.Remove("resourceVersion");
        made.Name = request.Name;
        return await CreateAsync(request, made, cancel);
    }

    /// <summary>
    /// Returns the commit without awaiting it, so that the trees are garbage while it waits, as for a <see cref="Draft"/>. Its result is
    /// null if the change leaves the object as the cache has it, which may not be the newest.
    /// </summary>
    private async ValueTask<Task<StoredObject?>> BeginUpdateAsync(
        ResourceRequest request,
        IResourceStrategy strategy,
        StoredObject current,
        bool isNewest,
        Func<JsonObject?, ValueTask<JsonObject>> change,
        CancellationToken cancel
    )
    {
        var stored = current.ToDocument();
        var old = WritePreparation.Typed(stored.DeepClone().AsObject(), strategy); // the copy shares the parsed text
        var document = await change(stored);
        _preparation.DefaultUpdate(request, strategy, document, old);
        await _ownership.TrackAsync(request, old, document, cancel);
        if (request.DropsManagedFields)
            document.Metadata.Remove("managedFields");
        await admission.MutateAsync(new(AdmissionOperation.Update, definition, request, document, old), cancel);
        _preparation.PrepareAndValidateUpdate(request, strategy, document, old);
        var write = new AdmissionAttributes(AdmissionOperation.Update, definition, request, document, old);
        await admission.ValidateAsync(write, cancel);

        ObjectMetadata.Tidy(document);
        ObjectMetadata.Tidy(old);
        if (Deletion.IsComplete(document, definition.Strategy))
            return RemoveAsync(request, current, document, cancel)!;
        var json = Documents.Encode(document);
        var isUnchanged = request.IsApply ? ManagedFields.DifferOnlyInTimes(old, document) : IsSame(old, document, json);
        if (isUnchanged && !objects.IsStale(current))
            return Task.FromResult(isNewest || await IsNewestAsync(request, current, cancel) ? current : null);
        var transaction = TransactionOf(write);
        return (
            definition.Effects is { } effects
                ? transaction.WithEffectsAsync(
                    effects,
                    document,
                    old,
                    (all, completed) => CommitUpdateAsync(all, current, completed, strategy, cancel),
                    cancel
                )
                : CommitUpdateAsync(transaction, current, json, strategy, cancel)
        )!;
    }

    /// <summary>A change that a webhook has undone leaves only a new time, which has the length of the old one.</summary>
    private static bool IsSame(JsonObject old, JsonObject document, byte[] json) =>
        Documents.Encode(old) is var before
        && before.Length == json.Length
        && (json.AsSpan().SequenceEqual(before) || ManagedFields.DifferOnlyInTimes(old, document));

    private static bool MayFitWithoutManagedFields(StorageException failure, ResourceRequest request) =>
        failure.Error == StorageError.TooLarge && request is { IsApply: false, DropsManagedFields: false };

    private WriteTransaction TransactionOf(AdmissionAttributes write) => new(objects, write.Request) { Charge = write.Charge };

    private static Task<StoredObject> CommitUpdateAsync(
        WriteTransaction transaction,
        StoredObject current,
        ReadOnlyMemory<byte> json,
        IResourceStrategy strategy,
        CancellationToken cancel
    ) => transaction.CommitAsync(writer => writer.UpdateAsync(current.Key, current.Version, json, strategy.TimeToLive, cancel), cancel);

    /// <summary>Null if the cached object is already pending deletion, since the latest one may differ.</summary>
    private async Task<(StoredObject Object, bool Gone)?> TryDeleteAsync(
        ResourceRequest request,
        StoredObject current,
        bool isNewest,
        DeleteOptions options,
        CancellationToken cancel
    )
    {
        var document = current.ToDocument();
        _preparation.CheckPreconditions(options, document);
        if (definition.Versions[0].CustomSchema is not null)
            DocumentTypes.Repair(document); // for the webhooks that are asked
        var write = new AdmissionAttributes(AdmissionOperation.Delete, definition, request, null, document) { DeleteOptions = options };
        await admission.MutateAsync(write, cancel);
        await admission.ValidateAsync(write, cancel);
        switch (Deletion.Plan(document, definition.Strategy, options, time.GetUtcNow()))
        {
            case DeletionStep.Remove:
                return (await RemoveAsync(request, current, document, cancel), true);
            case DeletionStep.UpdateAndRemove:
                ObjectMetadata.Tidy(document);
                var marked = await CommitUpdateAsync(
                    TransactionOf(write),
                    current,
                    StoredUpdates.Encode(document),
                    definition.Strategy,
                    cancel
                );
                return (await RemoveMarkedAsync(request, marked, document, cancel), true);
            case DeletionStep.Update:
                ObjectMetadata.Tidy(document);
                return (
                    await CommitUpdateAsync(TransactionOf(write), current, StoredUpdates.Encode(document), definition.Strategy, cancel),
                    false
                );
            default:
                return isNewest || await IsNewestAsync(request, current, cancel) ? (current, false) : null;
        }
    }

    /// <summary>Its kubelet may have written or removed it meanwhile. A successor of the same name stays.</summary>
    private async Task<StoredObject> RemoveMarkedAsync(
        ResourceRequest request,
        StoredObject marked,
        JsonObject document,
        CancellationToken cancel
    )
    {
        try
        {
            return await RemoveAsync(request, marked, document, cancel);
        }
        catch (StorageException lost) when (lost.Error is StorageError.Conflict or StorageError.NotFound)
        {
            return lost.Current is { } newer && newer.ToDocument() is var changed && changed.Uid == document.Uid
                ? await RemoveMarkedAsync(request, newer, changed, cancel)
                : marked;
        }
    }

    private async Task<StoredObject> RemoveAsync(
        ResourceRequest request,
        StoredObject current,
        JsonObject document,
        CancellationToken cancel
    )
    {
        var transaction = new WriteTransaction(objects, request);
        var removal = definition.Effects is { } effects
            ? await transaction.WithEffectsAsync(effects, null, current.ToDocument(), (all, _) => CommitAsync(all), cancel)
            : await CommitAsync(transaction);
        var removed = current with { Version = removal }; // as watches report it
        return removed with { Json = Documents.Encode(WithVersion(document, removed)) };

        Task<long> CommitAsync(WriteTransaction whole) =>
            whole.CommitAsync(writer => writer.DeleteAsync(current.Key, current.Version, cancel), cancel);
    }

    /// <summary>
    /// The namespace as admission is about to see it: a creation holds only while it is still that one. A retry has seen all changes from
    /// before the request, and depends only on the phase. Else a namespace that changes faster than etcd answers would admit nothing.
    /// </summary>
    private async Task<IReadOnlyList<WriteCondition>> NamespaceConditionAsync(
        ResourceRequest request,
        bool isRetry,
        CancellationToken cancel
    )
    {
        if (!definition.Namespaced)
            return [];
        var name = request.Namespace;
        var found = await Namespaces.FindAsync(name, cancel);
        if (found is null)
            return [];
        var same = new WriteCondition($"namespaces/{name}", found.Version);
        return [isRetry && found.ValuePrefix is { } phase ? same.WhileStartsWith(phase) : same];
    }

    private async ValueTask<WriteTransaction> AdmitCreateAsync(ResourceRequest request, JsonObject document, CancellationToken cancel)
    {
        var write = new AdmissionAttributes(AdmissionOperation.Create, definition, request, document, null);
        await admission.ValidateAsync(write, cancel);
        WritePreparation.CheckUnversioned(document);
        ObjectMetadata.Tidy(document);
        return TransactionOf(write);
    }

    private Task<StoredObject> CommitDraftAsync(WriteTransaction transaction, Draft draft, CancellationToken cancel)
    {
        var key = KeyOf(draft.Document.Namespace, draft.Document.Name);
        return definition.Effects is { } effects
            ? CommitCreateWithEffectsAsync(transaction, key, draft.Document, effects, cancel)
            : CommitCreateAsync(transaction, draft.Encode(key), cancel);
    }

    private Task<StoredObject> CommitCreateWithEffectsAsync(
        WriteTransaction transaction,
        string key,
        JsonObject document,
        IWriteEffects effects,
        CancellationToken cancel
    ) => transaction.WithEffectsAsync(effects, document, null, (all, json) => CommitCreateAsync(all, new(key, 0, json), cancel), cancel);

    private Task<StoredObject> CommitCreateAsync(WriteTransaction transaction, StoredObject created, CancellationToken cancel) =>
        transaction.CommitAsync(writer => writer.CreateAsync(created.Key, created.Json, definition.Strategy.TimeToLive, cancel), cancel);

    private async Task<StoredObject?> ReadAsync(ResourceRequest request, ReadConsistency consistency, CancellationToken cancel)
    {
        try
        {
            return await objects.GetAsync(KeyOf(request.Namespace, request.Name), consistency, cancel);
        }
        catch (StorageException failure)
        {
            throw failure.ToStatus(definition.GroupResource, request.Name);
        }
    }

    private async Task<bool> IsNewestAsync(ResourceRequest request, StoredObject? cached, CancellationToken cancel) =>
        cached is not null
        && await ReadAsync(request, ReadConsistency.Linearizable, cancel) is { } newest
        && newest.Json.Span.SequenceEqual(cached.Json.Span);

    /// <summary>A patch of a few bytes may be for a large object.</summary>
    private static Task AcquirePermitAsync(ResourceRequest request, StoredObject? current, CancellationToken cancel) =>
        current is null || request.Permit is not { } permit ? Task.CompletedTask : permit.AcquireAsync(current.Json.Length, cancel);

    private string KeyOf(string ns, string name) => definition.Namespaced ? $"{ns}/{name}" : name;

    private IResourceStrategy StrategyOf(string subresource) =>
        subresource.Length > 0
        && definition.Subresources.TryGetValue(subresource, out var found)
        && found.Handler is FieldSubresource fields
            ? fields.Strategy
            : definition.Strategy;

    private static JsonObject WithVersion(JsonObject document, StoredObject current)
    {
        document.ResourceVersion = current.Version.ToString(System.Globalization.CultureInfo.InvariantCulture);
        return document;
    }
}
