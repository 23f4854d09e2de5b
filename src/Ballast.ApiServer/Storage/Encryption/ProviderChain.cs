using System.Security.Cryptography;
using System.Text;

namespace Ballast.ApiServer.Storage.Encryption;

/// <summary>The providers of one resource. The first one encrypts, and the one that recognizes a value decrypts it.</summary>
internal sealed class ProviderChain(IEncryptionProvider[] providers)
{
    public static ProviderChain Plain { get; } = new([new IdentityProvider()]);

    public IEncryptionProvider Writer => providers[0];

    public static bool IsEncrypted(ReadOnlySpan<byte> stored) => stored.StartsWith("k8s:enc:"u8);

    /// <exception cref="CryptographicException">No provider can read the value.</exception>
    public IEncryptionProvider ReaderOf(ReadOnlySpan<byte> stored)
    {
        foreach (var provider in providers)
        {
            if (provider.Recognizes(stored))
                return provider;
        }
        throw new CryptographicException(
            IsEncrypted(stored)
                ? $"it is encrypted with {PrefixOf(stored)}, and --encryption-provider-config has no such key for this resource"
                : "it is not encrypted, and --encryption-provider-config has no identity provider for this resource"
        );
    }

    // k8s:enc:PROVIDER:VERSION:NAME
    private static string PrefixOf(ReadOnlySpan<byte> stored) =>
        string.Join(':', Encoding.ASCII.GetString(stored[..Math.Min(stored.Length, 128)]).Split(':').Take(5));
}
