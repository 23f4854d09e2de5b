using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiMachinery.Schemas;
using Ballast.ApiServer.Registry;
using Ballast.ApiServer.Storage;

namespace Ballast.ApiServer.CustomResources.Conversion;

/// <summary>
/// Stored objects in one version. A revision of an object is converted once, however many clients read or watch it, and the result lives as
/// long as the watch cache keeps that revision. Failures are not kept.
/// </summary>
internal sealed class ConversionCache(IVersionConversion conversion, GroupVersion version)
{
    /// <summary>Webhook servers limit the size of a review.</summary>
    private const int BatchBytes = 1024 * 1024;

    private readonly Lock _lock = new(); // makes looking an object up and claiming it one step
    private readonly ConditionalWeakTable<StoredObject, Slot> _slots = [];
    private readonly ConditionalWeakTable<StoredObject, string> _storedVersions = [];

    /// <summary>The version in which etcd has an object that this cache returned.</summary>
    public string StoredVersionOf(StoredObject returned) => _storedVersions.TryGetValue(returned, out var other) ? other : version.Version;

    public async Task<StoredObject> GetAsync(StoredObject stored, CancellationToken cancel) => (await GetAsync([stored], cancel))[0];

    /// <returns>In the same order.</returns>
    /// <exception cref="StorageException"><see cref="StorageError.NotConverted"/>.</exception>
    public async Task<IReadOnlyList<StoredObject>> GetAsync(IReadOnlyList<StoredObject> objects, CancellationToken cancel)
    {
        var converted = new List<StoredObject>(objects.Count);
        while (converted.Count < objects.Count)
            converted.AddRange(await Task.WhenAll(BeginBatch(objects, converted.Count)).WaitAsync(cancel));
        return converted;
    }

    private List<Task<StoredObject>> BeginBatch(IReadOnlyList<StoredObject> objects, int start)
    {
        var results = new List<Task<StoredObject>>();
        var claimed = new List<Slot>();
        lock (_lock)
        {
            for (var (i, bytes) = (start, 0); i < objects.Count && bytes < BatchBytes; i++)
            {
                if (!_slots.TryGetValue(objects[i], out var slot) || slot.Task.IsFaulted)
                {
                    _slots.AddOrUpdate(objects[i], slot = new(objects[i]));
                    claimed.Add(slot);
                    bytes += objects[i].Json.Length;
                }
                results.Add(slot.Task);
            }
        }
        if (claimed.Count > 0)
            _ = FillAsync(claimed);
        return results;
    }

    /// <summary>
    /// Other requests may wait for these too, so it does not end with the request that began it. The webhook has a timeout.
    /// </summary>
    private async Task FillAsync(List<Slot> slots)
    {
        using var work = CancellationScope.Begin(CancellationToken.None);
        try
        {
            var others = new List<(Slot Slot, JsonObject Document)>();
            foreach (var slot in slots)
                if (slot.Stored.ToDocument() is var document && document.ApiVersion == version.ToString())
                    slot.SetResult(WithDefaults(slot.Stored, document));
                else
                    others.Add((slot, document));
            var converted = await conversion.ConvertAsync([.. others.Select(o => o.Document)], version.Version, CancellationToken.None);
            foreach (var ((slot, original), document) in others.Zip(converted))
            {
                var result = slot.Stored with { Json = Documents.Encode(document) };
                _storedVersions.Add(result, GroupVersion.Parse(original.ApiVersion).Version);
                slot.SetResult(result);
            }
        }
        catch (Exception failure)
        {
            foreach (var slot in slots)
                slot.TrySetException(failure);
        }
    }

    /// <summary>Only the version that an object is stored in gives it defaults.</summary>
    private StoredObject WithDefaults(StoredObject stored, JsonObject document)
    {
        SchemaDefaults.Apply(document, conversion.SchemaOf(version.Version)!);
        var json = Documents.Encode(document);
        return stored.Json.Span.SequenceEqual(json) ? stored : stored with { Json = json };
    }

    private sealed class Slot(StoredObject stored) : TaskCompletionSource<StoredObject>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public StoredObject Stored => stored;
    }
}
