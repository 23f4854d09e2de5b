namespace Ballast.ApiServer.Storage;

public enum WatchEventType
{
    Added,
    Modified,
    Deleted,
    Bookmark,
}

/// <param name="Type">What happened, as the watcher's predicate sees it.</param>
/// <param name="Object">The object after the change; for Deleted its last state, at the revision of the removal; null for Bookmark.</param>
/// <param name="Version">The revision of the change.</param>
public readonly record struct WatchEvent(WatchEventType Type, StoredObject? Object, long Version)
{
    /// <summary>True on the one bookmark that ends the initial objects.</summary>
    public bool InitialEventsEnd { get; init; }

    /// <summary>The type as clients read it.</summary>
    public ReadOnlySpan<byte> TypeName =>
        Type switch
        {
            WatchEventType.Added => "ADDED"u8,
            WatchEventType.Modified => "MODIFIED"u8,
            WatchEventType.Deleted => "DELETED"u8,
            _ => "BOOKMARK"u8,
        };
}
