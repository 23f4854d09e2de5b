using System.Text;

namespace Ballast.ApiServer.Storage.Encryption;

/// <summary>A key from the configuration file. Its values start with <c>k8s:enc:aesgcm:v1:NAME:</c>, or the like.</summary>
internal sealed class LocalKeyProvider(string provider, string name, ICipher cipher) : IEncryptionProvider
{
    private readonly byte[] _prefix = Encoding.UTF8.GetBytes($"k8s:enc:{provider}:v1:{name}:");

    public string Prefix => field ??= Encoding.UTF8.GetString(_prefix);

    public string KeyId { get; } = $"{provider}:{name}";

    /// <summary>Tells two keys of one name apart, and reveals neither.</summary>
    public string Hash { get; init; } = "";

    public bool Recognizes(ReadOnlySpan<byte> stored) => stored.StartsWith(_prefix);

    public byte[] Encrypt(byte[] plain, string etcdKey) => [.. _prefix, .. cipher.Seal(plain, etcdKey)];

    public (ReadOnlyMemory<byte> Plain, string? KeyId) Decrypt(ReadOnlyMemory<byte> stored, string etcdKey) =>
        (cipher.Open(stored.Span[_prefix.Length..], etcdKey), KeyId);
}
