namespace Ballast.Backups.ChangeLogs;

/// <summary>One write or deletion of a key in etcd.</summary>
/// <param name="Key">Below the API servers' prefix: <c>pods/default/web</c>.</param>
/// <param name="Time">When it was recorded, which is never before it was made.</param>
internal sealed record Change(string Key, long Revision, DateTimeOffset Time)
{
    /// <summary>How often the key was written since its creation; 0 for a deletion.</summary>
    public long Version { get; init; }

    public long CreateRevision { get; init; }

    /// <summary>0 for a creation, or if etcd has compacted the previous value.</summary>
    public long PreviousRevision { get; init; }

    /// <summary>etcd's lease; 0 for none.</summary>
    public long Lease { get; init; }

    /// <summary>It was made while nobody recorded, so <see cref="Time"/> may be minutes late.</summary>
    public bool IsLate { get; init; }

    /// <summary>Empty unless the API server has named the user.</summary>
    public string User { get; init; } = "";

    public bool IsDelete => Version == 0;

    /// <summary>A function, because a search looks at the values of few of the changes that it reads.</summary>
    public required Func<(ReadOnlyMemory<byte> Previous, ReadOnlyMemory<byte> Current)> Values { get; init; }
}
