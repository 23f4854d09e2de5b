using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Apply;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Protobuf;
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
public sealed partial class ResourceStore(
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

    public async Task<StoredObject> CreateAsync(ResourceRequest request, JsonObject document, CancellationToken cancel)
    {
        _preparation.DefaultCreate(request, document);
        // Here and on updates before the server adds anything: that belongs to nobody.
        await _ownership.TrackAsync(request, null, document, cancel);
        var sameNamespace = await NamespaceConditionAsync(request, cancel);
        await admission.MutateAsync(new(AdmissionOperation.Create, definition, request, document, null), cancel);
        var gated = _preparation.PrepareCreate(request, document);

        var prefix = document.Name.Length == 0 ? document.Metadata.StringAt("generateName") ?? "" : "";
        for (var attempt = 1; ; )
        {
            if (prefix.Length > 0)
                document.Name = NameGenerator.Generate(prefix);
            _preparation.ValidateCreate(request, document, gated);
            var write = new AdmissionAttributes(AdmissionOperation.Create, definition, request, document, null);
            await admission.ValidateAsync(write, cancel);
            try
            {
                return await CommitCreateAsync(write, sameNamespace, cancel);
            }
            catch (StorageException taken)
                when (taken.Error == StorageError.KeyExists && prefix.Length > 0 && attempt < NameGenerator.MaxTries)
            {
                attempt++;
            }
            catch (StorageException moved) when (moved.Error == StorageError.ConditionFailed)
            {
                // The namespace changed since admission saw it, so rerun admission. Webhooks and policies must not mutate twice.
                _ = await Namespaces.GetAsync(request.Namespace, ReadConsistency.Linearizable, cancel);
                sameNamespace = await NamespaceConditionAsync(request, cancel);
                await admission.MutateAsync(
                    new(AdmissionOperation.Create, definition, request with { SkipsDynamicAdmission = true }, document, null),
                    cancel
                );
            }
            catch (StorageException failure)
            {
                throw failure.ToStatus(definition.GroupResource, document.Name);
            }
        }
    }

    public async Task<(StoredObject Object, bool Created)> UpdateAsync(
        ResourceRequest request,
        Func<JsonObject?, ValueTask<JsonObject>> change,
        CancellationToken cancel
    )
    {
        var strategy = StrategyOf(request.Subresource);
        var (current, isNewest) = (await ReadAsync(request, ReadConsistency.Any, cancel), false);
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
                if (current is not null && await TryUpdateAsync(request, strategy, current, isNewest, change, cancel) is { } done)
                    return (done, false);
            }
            catch (StorageException lost) when (lost is { Error: StorageError.Conflict, Current: { } newer })
            {
                (current, isNewest) = (newer, true);
                continue;
            }
            catch (StorageException gone) when (gone.Error == StorageError.NotFound)
            {
                (current, isNewest) = (null, true);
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
        var (current, isNewest) = (await ReadAsync(request, ReadConsistency.Any, cancel), false);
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
                (current, isNewest) = (newer, true);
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

    private async Task<StoredObject> CreateOnUpdateAsync(
        ResourceRequest request,
        Func<JsonObject?, ValueTask<JsonObject>> change,
        CancellationToken cancel
    )
    {
        await request.Authorize("create");
        var made = await change(null);
        made.Metadata.Remove("resourceVersion");
        made.Name = request.Name;
        return await CreateAsync(request, made, cancel);
    }

    /// <summary>Null if the change leaves the object as the cache has it, which may not be the newest.</summary>
    private async Task<StoredObject?> TryUpdateAsync(
        ResourceRequest request,
        IResourceStrategy strategy,
        StoredObject current,
        bool isNewest,
        Func<JsonObject?, ValueTask<JsonObject>> change,
        CancellationToken cancel
    )
    {
        var old = TypedForm.Apply(current.ToDocument());
        var document = await change(current.ToDocument());
        _preparation.DefaultUpdate(request, strategy, document, old);
        await _ownership.TrackAsync(request, old, document, cancel);
        await admission.MutateAsync(new(AdmissionOperation.Update, definition, request, document, old), cancel);
        _preparation.PrepareAndValidateUpdate(request, strategy, document, old);
        var write = new AdmissionAttributes(AdmissionOperation.Update, definition, request, document, old);
        await admission.ValidateAsync(write, cancel);

        ObjectMetadata.Tidy(document);
        ObjectMetadata.Tidy(old);
        if (Deletion.IsComplete(document, definition.Strategy))
            return await RemoveAsync(request, current, document, cancel);
        var json = Documents.Encode(document);
        var isUnchanged = request.IsApply
            ? ManagedFields.DifferOnlyInTimes(old, document)
            : json.AsSpan().SequenceEqual(Documents.Encode(old));
        if (isUnchanged && !objects.IsStale(current))
            return isNewest || await IsNewestAsync(request, current, cancel) ? current : null;
        if (request.DryRun)
            return current with { Json = Documents.Encode(WithVersion(document, current)) };
        return await (
            definition.Effects is { } effects
                ? CommitUpdateWithEffectsAsync(write, effects, current, strategy, cancel)
                : CommitUpdateAsync(write, current, json, strategy, cancel)
        );
    }

    private async Task<StoredObject> CommitUpdateWithEffectsAsync(
        AdmissionAttributes write,
        IWriteEffects effects,
        StoredObject current,
        IResourceStrategy strategy,
        CancellationToken cancel
    )
    {
        var (document, old) = (write.Document!, write.Old!);
        var undo = await effects.BeforeUpdateAsync(document, old, write.Request.DryRun, cancel);
        StoredObject written;
        try
        {
            written = await CommitUpdateAsync(write, current, StoredUpdates.Encode(document), strategy, cancel);
        }
        catch (Exception failure) when (undo is not null && WroteNothing(failure))
        {
            await ReleaseAsync(undo);
            throw;
        }
        await ReleaseAsync(() => effects.AfterUpdateAsync(document, old, cancel));
        return written;
    }

    private Task<StoredObject> CommitUpdateAsync(
        AdmissionAttributes write,
        StoredObject current,
        ReadOnlyMemory<byte> json,
        IResourceStrategy strategy,
        CancellationToken cancel
    ) =>
        new WriteTransaction(objects, write.Request) { Charge = write.Charge }.CommitAsync(
            writer => writer.UpdateAsync(current.Key, current.Version, json, strategy.TimeToLive, cancel),
            cancel
        );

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
            case DeletionStep.Update when request.DryRun:
                return (current with { Json = Documents.Encode(document) }, false);
            case DeletionStep.Update:
                ObjectMetadata.Tidy(document);
                return (await CommitUpdateAsync(write, current, StoredUpdates.Encode(document), definition.Strategy, cancel), false);
            default:
                return isNewest || await IsNewestAsync(request, current, cancel) ? (current, false) : null;
        }
    }

    private async Task<StoredObject> RemoveAsync(
        ResourceRequest request,
        StoredObject current,
        JsonObject document,
        CancellationToken cancel
    )
    {
        var removed = current;
        if (!request.DryRun)
        {
            var removal = await new WriteTransaction(objects, request).CommitAsync(
                writer => writer.DeleteAsync(current.Key, current.Version, cancel),
                cancel
            );
            removed = current with { Version = removal }; // as watches report it
            if (definition.Effects is { } effects)
                await ReleaseAsync(() => effects.AfterDeleteAsync(document, cancel));
        }
        return removed with { Json = Documents.Encode(WithVersion(document, removed)) };
    }

    /// <summary>The namespace as admission is about to see it: a creation holds only while it is still that one.</summary>
    private async Task<IReadOnlyList<WriteCondition>> NamespaceConditionAsync(ResourceRequest request, CancellationToken cancel)
    {
        if (!definition.Namespaced)
            return [];
        var name = request.Namespace;
        var found = await Namespaces.GetAsync(name, ReadConsistency.Any, cancel)
            ?? await Namespaces.GetAsync(name, ReadConsistency.Linearizable, cancel);
        return found is null ? [] : [new($"namespaces/{name}", found.Version)];
    }

    private async Task<StoredObject> CommitCreateAsync(
        AdmissionAttributes write,
        IReadOnlyList<WriteCondition> conditions,
        CancellationToken cancel
    )
    {
        var (request, document) = (write.Request, write.Document!);
        ObjectMetadata.Tidy(document);
        var key = KeyOf(document.Namespace, document.Name);
        var undo = definition.Effects is { } effects ? await effects.BeforeCreateAsync(document, request.DryRun, cancel) : null;
        try
        {
            var json = definition.Effects is null ? Documents.Encode(document) : StoredUpdates.Encode(document);
            if (request.DryRun)
                return await objects.GetAsync(key, ReadConsistency.Any, cancel) is null
                    ? new StoredObject(key, 0, json)
                    : throw new StorageException(StorageError.KeyExists, key);
            var transaction = new WriteTransaction(objects, request) { Conditions = conditions, Charge = write.Charge };
            return await transaction.CommitAsync(writer => writer.CreateAsync(key, json, definition.Strategy.TimeToLive, cancel), cancel);
        }
        catch (Exception failure) when (undo is not null && WroteNothing(failure))
        {
            await ReleaseAsync(undo);
            throw;
        }
    }

    private static bool WroteNothing(Exception failure) =>
        failure is StatusException or StorageException { Error: not StorageError.Unknown };

    /// <summary>
    /// The write's outcome is final. Anything that cannot be released now is left to a repair loop and does not fail the request.
    /// </summary>
    private async Task ReleaseAsync(Func<Task> release)
    {
        try
        {
            await release();
        }
        catch (Exception failure) when (failure is StatusException or StorageException or OperationCanceledException)
        {
            LogNotReleased(definition.GroupResource, failure.Message);
        }
    }

    [LoggerMessage(LogLevel.Warning, "{Resource}: failed to release an allocation, leaving it to the repair loop: {Reason}")]
    private partial void LogNotReleased(GroupResource resource, string reason);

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
