using Ballast.Client;
using Ballast.Client.Discovery;
using k8s.Models;

namespace Ballast.ControllerManager.GarbageCollection;

/// <summary>The objects as the server has them now. No absence is remembered, because a restore brings a uid back.</summary>
internal sealed class LiveObjects(ApiClient client, ResourceMonitors monitors)
{
    /// <summary>An object may name thousands of owners: more than this of one kind are found with one list.</summary>
    public const int MostAskedForOneByOne = 10;

    /// <summary>
    /// Locates an object. An owner is known only from its dependent's reference and inherits that namespace, even if its kind is
    /// cluster-scoped. Resource and scope must come from the same discovery result, or a live owner could look absent.
    /// </summary>
    /// <returns>Null if its kind is not served, according to the last discovery.</returns>
    public Place? PlaceOf(Identity identity) =>
        monitors.ResourceOf(identity.GroupKind) is { } found
            ? new(client.MetadataOf(found.Resource), found, found.IsNamespaced ? identity.Namespace : null, identity.Name)
            : null;

    /// <summary>Those of <paramref name="owners"/> that exist.</summary>
    /// <returns>Null if an owner's kind is not served: it may be again, and nothing is deleted on a guess.</returns>
    public async Task<IReadOnlyDictionary<Identity, V1ObjectMeta>?> FindAsync(IEnumerable<Identity> owners, CancellationToken cancel)
    {
        // Resolve all locations first, so that an object waiting for one kind does not repeatedly look up its other owners.
        var places = new Dictionary<Identity, Place>();
        foreach (var owner in owners)
        {
            if (PlaceOf(owner) is not { } place)
                return null;
            places[owner] = place;
        }
        var found = new Dictionary<Identity, V1ObjectMeta>();
        foreach (var kind in places.GroupBy(p => p.Value.Kind))
        {
            if (kind.Count() > MostAskedForOneByOne && kind.Key.Can("list"))
                await FindTogetherAsync([.. kind], found, cancel);
            else
                await FindOneByOneAsync(kind, found, cancel);
        }
        return found;
    }

    private async Task FindOneByOneAsync(
        IEnumerable<KeyValuePair<Identity, Place>> owners,
        Dictionary<Identity, V1ObjectMeta> found,
        CancellationToken cancel
    )
    {
        foreach (var (owner, place) in owners)
        {
            if (await place.FindAsync(cancel) is { } item && item.Metadata.Uid == owner.Uid)
                found[owner] = item.Metadata;
        }
    }

    /// <param name="owners">All of one kind and, as one object names them, in one namespace.</param>
    /// <param name="found">Gets those that exist.</param>
    /// <param name="cancel">Ends the search.</param>
    private static async Task FindTogetherAsync(
        IReadOnlyList<KeyValuePair<Identity, Place>> owners,
        Dictionary<Identity, V1ObjectMeta> found,
        CancellationToken cancel
    )
    {
        var first = owners[0].Value;
        var list = await first.Items.ListAsync(new(first.Namespace), cancel);
        var existing = list.Items.ToDictionary(i => i.Metadata.Uid, i => i.Metadata);
        foreach (var (owner, place) in owners)
        {
            if (
                existing.TryGetValue(owner.Uid, out var item)
                && item.Name == place.Name
                && (item.NamespaceProperty ?? "") == (place.Namespace ?? "")
            )
                found[owner] = item;
        }
    }

    internal sealed record Place(ResourceClient<PartialObjectMetadata> Items, DiscoveredResource Kind, string? Namespace, string Name)
    {
        public Task<PartialObjectMetadata?> FindAsync(CancellationToken cancel) => Items.FindAsync(Namespace, Name, cancel);
    }
}
