using System.Security.Cryptography;
using System.Text;
using Org.BouncyCastle.Crypto.Engines;
using Org.BouncyCastle.Crypto.Macs;
using Org.BouncyCastle.Crypto.Parameters;

namespace Ballast.ApiServer.Storage.Encryption;

/// <summary>A cipher with its key. Every value gets a random nonce. Safe for concurrent use.</summary>
internal interface ICipher
{
    byte[] Seal(ReadOnlySpan<byte> plain, string etcdKey);

    /// <exception cref="CryptographicException">The key is wrong, or the value is damaged.</exception>
    byte[] Open(ReadOnlySpan<byte> box, string etcdKey);

    static void RequireLength(ReadOnlySpan<byte> box, int length)
    {
        if (box.Length < length)
            throw new CryptographicException("the stored data was shorter than the required size");
    }
}

/// <summary>Nonce, ciphertext, tag. The tag covers the key in etcd, so a value cannot be moved to another object.</summary>
internal sealed class AesGcmCipher(byte[] key) : ICipher
{
    private const int Nonce = 12;
    private const int Tag = 16;

    public byte[] Seal(ReadOnlySpan<byte> plain, string etcdKey)
    {
        var box = new byte[Nonce + plain.Length + Tag];
        RandomNumberGenerator.Fill(box.AsSpan(..Nonce));
        using var aes = new AesGcm(key, Tag);
        aes.Encrypt(box.AsSpan(..Nonce), plain, box.AsSpan(Nonce..^Tag), box.AsSpan(^Tag), Encoding.UTF8.GetBytes(etcdKey));
        return box;
    }

    public byte[] Open(ReadOnlySpan<byte> box, string etcdKey)
    {
        ICipher.RequireLength(box, Nonce + Tag);
        var plain = new byte[box.Length - Nonce - Tag];
        using var aes = new AesGcm(key, Tag);
        aes.Decrypt(box[..Nonce], box[Nonce..^Tag], box[^Tag..], plain, Encoding.UTF8.GetBytes(etcdKey));
        return plain;
    }
}

/// <summary>32 random bytes, then AES-GCM with a key derived from them (RFC 5869). The seed never wears out.</summary>
internal sealed class DerivedKeyCipher(byte[] seed) : ICipher
{
    public const int Size = 32;

    public byte[] Seal(ReadOnlySpan<byte> plain, string etcdKey)
    {
        var info = RandomNumberGenerator.GetBytes(Size);
        return [.. info, .. Derive(info).Seal(plain, etcdKey)];
    }

    public byte[] Open(ReadOnlySpan<byte> box, string etcdKey)
    {
        ICipher.RequireLength(box, Size);
        return Derive(box[..Size].ToArray()).Open(box[Size..], etcdKey);
    }

    private AesGcmCipher Derive(byte[] info) => new(HKDF.Expand(HashAlgorithmName.SHA256, seed, Size, info));
}

/// <summary>Initialization vector, then ciphertext with PKCS #7 padding. Nothing authenticates it.</summary>
internal sealed class AesCbcCipher(byte[] key) : ICipher
{
    private const int Block = 16;

    public byte[] Seal(ReadOnlySpan<byte> plain, string etcdKey)
    {
        var vector = RandomNumberGenerator.GetBytes(Block);
        using var aes = Aes.Create();
        aes.Key = key;
        return [.. vector, .. aes.EncryptCbc(plain, vector)];
    }

    public byte[] Open(ReadOnlySpan<byte> box, string etcdKey)
    {
        ICipher.RequireLength(box, 2 * Block);
        using var aes = Aes.Create();
        aes.Key = key;
        return aes.DecryptCbc(box[Block..], box[..Block]);
    }
}

/// <summary>NaCl's secretbox: nonce, Poly1305 tag, XSalsa20 ciphertext.</summary>
internal sealed class SecretboxCipher(byte[] key) : ICipher
{
    private const int Nonce = 24;
    private const int Tag = 16;
    private const int Head = Nonce + Tag;

    public byte[] Seal(ReadOnlySpan<byte> plain, string etcdKey)
    {
        var box = new byte[Head + plain.Length];
        RandomNumberGenerator.Fill(box.AsSpan(..Nonce));
        var (stream, mac) = Start(box.AsSpan(..Nonce));
        stream.ProcessBytes(plain, box.AsSpan(Head));
        mac.BlockUpdate(box.AsSpan(Head));
        mac.DoFinal(box.AsSpan(Nonce..Head));
        return box;
    }

    public byte[] Open(ReadOnlySpan<byte> box, string etcdKey)
    {
        ICipher.RequireLength(box, Head);
        var (stream, mac) = Start(box[..Nonce]);
        Span<byte> tag = stackalloc byte[Tag];
        mac.BlockUpdate(box[Head..]);
        mac.DoFinal(tag);
        if (!CryptographicOperations.FixedTimeEquals(tag, box[Nonce..Head]))
            throw new AuthenticationTagMismatchException();
        var plain = new byte[box.Length - Head];
        stream.ProcessBytes(box[Head..], plain);
        return plain;
    }

    // The first 32 bytes of the key stream are the key of the tag.
    private (XSalsa20Engine Stream, Poly1305 Mac) Start(ReadOnlySpan<byte> nonce)
    {
        var stream = new XSalsa20Engine();
        var mac = new Poly1305();
        var macKey = new byte[32];
        stream.Init(forEncryption: true, new ParametersWithIV(new KeyParameter(key), nonce));
        stream.ProcessBytes(macKey, macKey);
        mac.Init(new KeyParameter(macKey));
        return (stream, mac);
    }
}
