using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Ballast.ApiMachinery.Objects;

namespace Ballast.ApiServer.Storage.Encryption;

/// <summary>The providers of one resource. The first one encrypts, and the one that recognizes a value decrypts it.</summary>
internal sealed class ProviderChain(IEncryptionProvider[] providers)
{
    public static ProviderChain Plain { get; } = new([new IdentityProvider()]);

    public IEncryptionProvider Writer => providers[0];

    public IReadOnlyList<IEncryptionProvider> Readers => providers;

    public static bool IsEncrypted(ReadOnlySpan<byte> stored) => stored.StartsWith("k8s:enc:"u8);

    /// <exception cref="CryptographicException">The provider has no usable key.</exception>
    public byte[] Encrypt(GroupResource resource, byte[] plain, string etcdKey) =>
        this == Plain ? plain : Measured(resource, TransformationMetrics.ToStorage, Writer, writer => writer.Encrypt(plain, etcdKey));

    /// <exception cref="CryptographicException">No provider can read the value.</exception>
    public (ReadOnlyMemory<byte> Plain, string? KeyId) Decrypt(GroupResource resource, ReadOnlyMemory<byte> stored, string etcdKey)
    {
        var provider = ReaderOf(resource, stored.Span);
        return this == Plain
            ? (stored, null)
            : Measured(resource, TransformationMetrics.FromStorage, provider, reader => reader.Decrypt(stored, etcdKey));
    }

    /// <exception cref="CryptographicException">No provider can read the value.</exception>
    public IEncryptionProvider ReaderOf(GroupResource resource, ReadOnlySpan<byte> stored)
    {
        foreach (var provider in providers)
        {
            if (provider.Recognizes(stored))
                return provider;
        }
        TransformationMetrics.Failed(resource, TransformationMetrics.FromStorage, null);
        throw new CryptographicException(
            IsEncrypted(stored)
                ? $"it is encrypted with {PrefixOf(stored)}, and --encryption-provider-config has no such key for this resource"
                : "it is not encrypted, and --encryption-provider-config has no identity provider for this resource"
        );
    }

    private static T Measured<T>(GroupResource resource, string type, IEncryptionProvider provider, Func<IEncryptionProvider, T> transform)
    {
        var started = Stopwatch.GetTimestamp();
        try
        {
            var result = transform(provider);
            TransformationMetrics.Succeeded(resource, type, provider, started);
            return result;
        }
        catch (CryptographicException)
        {
            TransformationMetrics.Failed(resource, type, provider);
            throw;
        }
    }

    // k8s:enc:PROVIDER:VERSION:NAME
    private static string PrefixOf(ReadOnlySpan<byte> stored) =>
        string.Join(':', Encoding.ASCII.GetString(stored[..Math.Min(stored.Length, 128)]).Split(':').Take(5));
}
