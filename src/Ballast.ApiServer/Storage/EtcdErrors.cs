using Ballast.Etcd;

namespace Ballast.ApiServer.Storage;

/// <summary>Translates etcd failures into storage errors.</summary>
internal static class EtcdErrors
{
    public static StorageException ToStorage(this EtcdException e) =>
        e.Error switch
        {
            EtcdError.Compacted => new StorageException(StorageError.Compacted, e.Message, e) { Version = e.CompactRevision },
            EtcdError.FutureRevision => new StorageException(StorageError.TooLargeVersion, e.Message, e),
            EtcdError.TooLarge => new StorageException(StorageError.TooLarge, e.Message, e),
            EtcdError.Unknown => new StorageException(StorageError.Unknown, e.Message, e),
            _ => new StorageException(StorageError.Unavailable, e.Message, e),
        };
}
