namespace Ballast.ApiServer.Storage;

/// <summary>The last changes of a resource's keys, as the watch cache remembers them.</summary>
internal interface IKeyHistory
{
    /// <summary>A revision that etcd has reached.</summary>
    long Revision { get; }

    /// <summary>
    /// The changes of one key after <paramref name="after"/> and up to <paramref name="until"/>, in order. Waits a
    /// moment for them to arrive.
    /// </summary>
    /// <param name="key">Below the resource's prefix.</param>
    /// <param name="after">A revision.</param>
    /// <param name="until">A revision that etcd has reached.</param>
    /// <returns>Null if that history is no longer retained.</returns>
    Task<IReadOnlyList<KeyChange>?> ChangesAsync(string key, long after, long until, CancellationToken cancel);
}

/// <param name="Version">The revision of the change.</param>
/// <param name="IsDelete">Whether the key was removed.</param>
internal readonly record struct KeyChange(long Version, bool IsDelete);
