using Ballast.ApiMachinery.Objects;

namespace Ballast.ApiServer.Storage;

/// <summary>Another object that a write depends on: the write is made only while that object is at this version.</summary>
/// <param name="Key">Below <c>/registry/</c>: <c>leases/kube-system/kube-scheduler</c>.</param>
/// <param name="Version">0: the object does not exist.</param>
/// <param name="Replacement">Replaces the object in the same transaction; null to leave it alone.</param>
public readonly record struct WriteCondition(string Key, long Version, Replacement? Replacement = null)
{
    /// <summary>The object is deleted in the same transaction.</summary>
    public bool IsDeleted { get; init; }

    /// <summary>If set, any version will do whose value in etcd starts with this: see <see cref="LeadingField"/>.</summary>
    internal byte[]? ValuePrefix { get; init; }

    /// <summary>Which other versions will do, where the object is read and checked outside the transaction.</summary>
    internal Func<StoredObject, bool>? Accepts { get; init; }

    /// <summary>It is no real condition, but carries the write's author: see <see cref="By"/>. Its key is then a user's name.</summary>
    public bool IsAuthor => Version == Etcd.KeyRevision.Any;

    internal WriteCondition WhileStartsWith(byte[] prefix) =>
        this with
        {
            ValuePrefix = prefix,
            Accepts = other => prefix.AsSpan().SequenceEqual(other.ValuePrefix),
        };

    internal bool IsMetBy(StoredObject? found) => (found?.Version ?? 0) == Version || (found is not null && Accepts?.Invoke(found) == true);

    /// <summary>Always holds. It brings the <see cref="Etcd.WriteAuthor"/> into the transaction.</summary>
    public static WriteCondition By(string user) => new(user, Etcd.KeyRevision.Any);
}

/// <param name="Resource">Selects the encryption providers.</param>
/// <param name="Json">The object without <c>metadata.resourceVersion</c>.</param>
public sealed record Replacement(GroupResource Resource, ReadOnlyMemory<byte> Json);
