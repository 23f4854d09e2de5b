using Ballast.ApiServer.Storage.Encryption;

namespace Ballast.ApiServer.Storage;

/// <summary>How a server writes values to etcd. The default is plain JSON.</summary>
public sealed record StorageFormat
{
    /// <summary>Whether built-in kinds are written as protobuf. Both forms are always read.</summary>
    public bool Protobuf { get; init; }

    /// <summary>Gives the encryption that is in force now.</summary>
    internal Func<EncryptionRules> Encryption { get; init; } = () => EncryptionRules.None;
}
