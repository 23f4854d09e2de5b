namespace Ballast.Client;

public enum WatchEventType
{
    Added,
    Modified,
    Deleted,

    /// <summary>Only the object's resourceVersion is meaningful: all earlier events have been delivered.</summary>
    Bookmark,
}

/// <summary>One change. For <see cref="WatchEventType.Deleted"/> the object is its last state.</summary>
public readonly record struct WatchEvent<T>(WatchEventType Type, T Object);
