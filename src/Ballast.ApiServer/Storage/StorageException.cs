namespace Ballast.ApiServer.Storage;

public enum StorageError
{
    NotFound,
    KeyExists,
    Conflict,

    /// <summary>Another object that the write depended on is not at the version that was seen: nothing was written.</summary>
    ConditionFailed,

    /// <summary>The revision asked for was compacted away.</summary>
    Compacted,

    /// <summary>The revision asked for has not happened yet, and did not within the time a read waits.</summary>
    TooLargeVersion,

    /// <summary>The object is larger than etcd accepts: nothing was written.</summary>
    TooLarge,

    /// <summary>No etcd member of the list could serve it: nothing was written.</summary>
    Unavailable,

    /// <summary>The response was lost: it may or may not have been written.</summary>
    Unknown,

    /// <summary>The reader of a watch fell so far behind that it was dropped; it must list again.</summary>
    SlowWatcher,

    /// <summary>etcd holds a value that cannot be decrypted or decoded; the message names its key.</summary>
    Corrupt,

    /// <summary>The object cannot be encoded or encrypted: nothing was written.</summary>
    NotEncoded,

    /// <summary>A conversion webhook failed. In a write, that may have been on the way back, after the object was stored.</summary>
    NotConverted,
}

/// <summary>A storage operation's failure. <see cref="Current"/> is the object that a Conflict was lost to.</summary>
public sealed class StorageException(StorageError error, string message, Exception? inner = null) : Exception(message, inner)
{
    public StorageError Error { get; } = error;

    public StoredObject? Current { get; init; }

    /// <summary>With ConditionFailed: the first that did not hold.</summary>
    public WriteCondition Condition { get; init; }

    /// <summary>Newest (TooLargeVersion) or oldest (Compacted) revision there is, or that of the value (Corrupt); 0 if unknown.</summary>
    public long Version { get; init; }
}
