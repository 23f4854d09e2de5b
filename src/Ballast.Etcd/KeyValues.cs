namespace Ballast.Etcd;

/// <summary>One key at one revision.</summary>
/// <param name="Key">Keys are text, as Kubernetes' are.</param>
/// <param name="Value">Empty for a deleted key.</param>
/// <param name="ModRevision">The revision of its last change.</param>
/// <param name="CreateRevision">The revision of its creation.</param>
/// <param name="Version">How many times it was written since its creation.</param>
/// <param name="Lease">0 for none.</param>
public sealed record EtcdKeyValue(string Key, ReadOnlyMemory<byte> Value, long ModRevision, long CreateRevision, long Version, long Lease);

/// <summary>Keys from <see cref="Start"/> up to, but excluding, <see cref="End"/>, in etcd's notation.</summary>
public readonly record struct KeyRange(string Start, string End)
{
    /// <summary>All keys.</summary>
    public static KeyRange All { get; } = new("\0", "\0");

    public static KeyRange Single(string key) => new(key, "");

    public static KeyRange Prefix(string prefix) => new(prefix, PrefixEnd(prefix));

    /// <summary>The first key after all that start with <paramref name="prefix"/>.</summary>
    public static string PrefixEnd(string prefix)
    {
        ArgumentException.ThrowIfNullOrEmpty(prefix);
        return string.Concat(prefix.AsSpan(0, prefix.Length - 1), [(char)(prefix[^1] + 1)]);
    }
}

/// <param name="Revision">Read the keys as they were then; 0 for now.</param>
/// <param name="Limit">The maximum number of keys to return; 0 for all.</param>
/// <param name="Serializable">
/// Any member may answer from what it has, also without a quorum; else the answer is at least as new as every acknowledged write.
/// </param>
/// <param name="CountOnly">Return no keys, only how many there are.</param>
public sealed record RangeOptions(long Revision = 0, long Limit = 0, bool Serializable = false, bool CountOnly = false);

/// <param name="KeyValues">In key order.</param>
/// <param name="Revision">The store's revision when it answered.</param>
/// <param name="Count">How many keys the range holds, whatever the limit.</param>
/// <param name="More">Whether the limit left some out.</param>
public sealed record RangeResult(IReadOnlyList<EtcdKeyValue> KeyValues, long Revision, long Count, bool More);

/// <param name="Succeeded">Whether the condition held and the write was made.</param>
/// <param name="Revision">The write's revision, or the store's when the condition did not hold.</param>
/// <param name="Current">When it did not hold: the key as it is, null if there is none.</param>
public sealed record TransactionResult(bool Succeeded, long Revision, EtcdKeyValue? Current)
{
    /// <summary>
    /// When it did not hold: the last changes of the other keys that the write depended on, in their order; 0 if there is none.
    /// </summary>
    public IReadOnlyList<long> Others { get; init; } = [];
}

/// <summary>A key at its last change, on which the write of another key may depend.</summary>
/// <param name="Key">The whole key.</param>
/// <param name="ModRevision">0: there is no such key.</param>
/// <param name="NewValue">Written to this key in the same transaction; null to leave the key alone.</param>
public readonly record struct KeyRevision(string Key, long ModRevision, ReadOnlyMemory<byte>? NewValue = null)
{
    /// <summary>As <see cref="ModRevision"/>: nothing depends on the key. It is only written; etcd does that first.</summary>
    public const long Any = -1;

    /// <summary>The key is deleted in the same transaction.</summary>
    public bool IsDeleted { get; init; }

    /// <summary>
    /// Unless this is empty, the key counts as unchanged while its value is this and more. It must not end with the byte 255.
    /// </summary>
    public ReadOnlyMemory<byte> ValuePrefix { get; init; }

    /// <summary>The revision that the key counts as being at.</summary>
    internal long RevisionOf(EtcdKeyValue? found) =>
        found is null ? 0
        : !ValuePrefix.IsEmpty && found.Value.Length > ValuePrefix.Length && found.Value.Span.StartsWith(ValuePrefix.Span) ? ModRevision
        : found.ModRevision;
}

/// <summary>
/// etcd's keys, read and written as Kubernetes does it. Reads go to another member when one fails. A write goes to another member only when
/// it was definitely not applied; when that is not known the call throws <see cref="EtcdError.Unknown"/>, and the caller must check the
/// outcome. Every call is bounded in time and throws <see cref="EtcdException"/>. Safe for concurrent use.
/// </summary>
public interface IKeyValues
{
    /// <summary>Null if there is no such key.</summary>
    Task<EtcdKeyValue?> GetAsync(string key, CancellationToken cancel, bool serializable = false);

    Task<RangeResult> RangeAsync(KeyRange range, RangeOptions options, CancellationToken cancel);

    /// <summary>A revision at least as new as every write acknowledged before the call.</summary>
    Task<long> CurrentRevisionAsync(CancellationToken cancel);

    /// <summary>Writes the key if there is none.</summary>
    Task<TransactionResult> CreateAsync(string key, ReadOnlyMemory<byte> value, long lease, CancellationToken cancel);

    /// <summary>
    /// Writes the key if its last change is <paramref name="modRevision"/> (0: there is none), and <paramref name="others"/> are at
    /// their given revisions.
    /// </summary>
    Task<TransactionResult> PutIfModRevisionAsync(
        string key,
        long modRevision,
        ReadOnlyMemory<byte> value,
        long lease,
        CancellationToken cancel,
        IReadOnlyList<KeyRevision>? others = null
    );

    /// <summary>Writes the key if it was written <paramref name="version"/> times since its creation (0: does not exist).</summary>
    Task<TransactionResult> PutIfVersionAsync(string key, long version, ReadOnlyMemory<byte> value, CancellationToken cancel);

    /// <summary>
    /// Removes the key if its last change is <paramref name="modRevision"/>, and <paramref name="others"/> are at their given revisions.
    /// </summary>
    Task<TransactionResult> DeleteIfModRevisionAsync(
        string key,
        long modRevision,
        CancellationToken cancel,
        IReadOnlyList<KeyRevision>? others = null
    );

    /// <summary>Discards revisions superseded before <paramref name="revision"/>.</summary>
    Task CompactAsync(long revision, CancellationToken cancel);
}
