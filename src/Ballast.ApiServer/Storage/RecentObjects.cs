namespace Ballast.ApiServer.Storage;

/// <summary>
/// A write comes back from etcd twice, in either order: as the answer, and through the watch. Here the second finds the object of the
/// first, so that the writer and the watchers share what is derived from it, such as its protobuf. Safe for concurrent use.
/// </summary>
internal sealed class RecentObjects
{
    // Fewer than the changes that a cache keeps anyway.
    private const int Kept = 64;

    private StoredObject?[] Slots => field ??= new StoredObject?[Kept];

    public StoredObject Share(StoredObject made)
    {
        ref var slot = ref Slots[made.Version % Kept];
        // The bytes have the name and the revision in them. A revision alone may come again after etcd was restored.
        if (slot is { } known && known.Key == made.Key && known.KeyId == made.KeyId && known.Json.Span.SequenceEqual(made.Json.Span))
            return known;
        return slot = made;
    }
}
