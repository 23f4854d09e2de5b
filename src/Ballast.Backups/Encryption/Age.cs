using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Org.BouncyCastle.Crypto.Generators;

namespace Ballast.Backups.Encryption;

/// <summary>The file format of age, version 1, with a passphrase. So <c>age --decrypt</c> opens a backup without this program.</summary>
internal static partial class Age
{
    private const string Version = "age-encryption.org/v1";
    private const int ChunkBytes = 64 << 10;
    private const int FileKeyBytes = 16;
    private const int SaltBytes = 16;
    private const int LongestHeader = 150;

    /// <summary>The passphrase is 256 random bits, so stretching it would only slow down whoever reads a thousand files.</summary>
    private const int WorkFactor = 1;

    /// <summary>What age itself uses. Each step doubles the memory that a file can demand.</summary>
    private const int MaxWorkFactor = 18;

    public static ReadOnlySpan<byte> Magic => "age-encryption.org/v1\n"u8;

    /// <param name="plain">Seekable.</param>
    public static void Encrypt(byte[] passphrase, Stream plain, Stream encrypted, CancellationToken cancel)
    {
        var fileKey = Draw(FileKeyBytes);
        var salt = Draw(SaltBytes);
        var nonce = Draw(SaltBytes);
        var wrapped = new byte[FileKeyBytes + ChunkCipher.TagBytes];
        using (var wrapper = Wrapper(passphrase, salt, WorkFactor))
            wrapper.Encrypt(Nonce(0, isLast: false), fileKey, wrapped);
        var header = $"{Version}\n-> scrypt {Encode(salt)} {WorkFactor}\n{Encode(wrapped)}\n---";
        encrypted.Write(Encoding.ASCII.GetBytes($"{header} {Encode(Mac(fileKey, header))}\n"));
        encrypted.Write(nonce);

        using var cipher = new ChunkCipher(Derive(fileKey, nonce, "payload"));
        var output = new byte[Math.Min(plain.Length, ChunkBytes) + ChunkCipher.TagBytes];
        foreach (var (chunk, chunkNonce) in Chunks(plain, ChunkBytes, cancel))
        {
            var sealedChunk = output.AsSpan(0, chunk.Length + ChunkCipher.TagBytes);
            cipher.Encrypt(chunkNonce, chunk.Span, sealedChunk);
            encrypted.Write(sealedChunk);
        }
    }

    /// <param name="encrypted">Seekable.</param>
    /// <returns>False if it has another passphrase.</returns>
    /// <exception cref="InvalidDataException">It is cut off or damaged. What was written must then not be used.</exception>
    public static bool TryDecrypt(byte[] passphrase, Stream encrypted, Stream plain, CancellationToken cancel)
    {
        if (ReadFileKey(passphrase, encrypted) is not { } fileKey)
            return false;
        var nonce = new byte[SaltBytes];
        encrypted.ReadAtLeast(nonce, nonce.Length, throwOnEndOfStream: false);
        using var cipher = new ChunkCipher(Derive(fileKey, nonce, "payload"));
        var output = new byte[Math.Min(encrypted.Length, ChunkBytes)];
        foreach (var (chunk, chunkNonce) in Chunks(encrypted, ChunkBytes + ChunkCipher.TagBytes, cancel))
        {
            var length = chunk.Length - ChunkCipher.TagBytes;
            if (length < 0 || !cipher.TryDecrypt(chunkNonce, chunk.Span, output.AsSpan(0, length)))
                throw new InvalidDataException("it was cut off or changed after it was encrypted");
            plain.Write(output, 0, length);
        }
        return true;
    }

    private static byte[]? ReadFileKey(byte[] passphrase, Stream encrypted)
    {
        var start = new byte[LongestHeader];
        var read = encrypted.ReadAtLeast(start, start.Length, throwOnEndOfStream: false);
        if (Header().Match(Encoding.ASCII.GetString(start, 0, read)) is not { Success: true, Groups: var parts } header)
            throw new InvalidDataException("it lacks the header of a file that age has encrypted with a passphrase");
        encrypted.Position += header.Length - read;
        var workFactor = int.Parse(parts["factor"].Value, CultureInfo.InvariantCulture);
        if (workFactor > MaxWorkFactor)
            throw new InvalidDataException($"its scrypt work factor is above {MaxWorkFactor}");

        var fileKey = new byte[FileKeyBytes];
        using var wrapper = Wrapper(passphrase, Decode(parts["salt"].Value), workFactor);
        if (!wrapper.TryDecrypt(Nonce(0, isLast: false), Decode(parts["key"].Value), fileKey))
            return null;
        var mac = Encoding.ASCII.GetBytes(Encode(Mac(fileKey, parts["signed"].Value)));
        return CryptographicOperations.FixedTimeEquals(mac, start.AsSpan(parts["mac"].Index, mac.Length))
            ? fileKey
            : throw new InvalidDataException("its header was changed after it was encrypted");
    }

    /// <summary>At least one. The nonce tells its place and whether it is the last, so none can be moved or dropped.</summary>
    private static IEnumerable<(ReadOnlyMemory<byte> Chunk, byte[] Nonce)> Chunks(Stream stream, int size, CancellationToken cancel)
    {
        var left = stream.Length - stream.Position;
        var buffer = new byte[Math.Min(left, size)];
        for (long index = 0; index == 0 || left > 0; index++)
        {
            cancel.ThrowIfCancellationRequested();
            var chunk = buffer.AsMemory(0, (int)Math.Min(left, size));
            stream.ReadExactly(chunk.Span);
            left -= chunk.Length;
            yield return (chunk, Nonce(index, isLast: left == 0));
        }
    }

    private static byte[] Nonce(long index, bool isLast)
    {
        var nonce = new byte[12];
        BinaryPrimitives.WriteInt64BigEndian(nonce.AsSpan(3), index);
        nonce[^1] = (byte)(isLast ? 1 : 0);
        return nonce;
    }

    private static ChunkCipher Wrapper(byte[] passphrase, byte[] salt, int workFactor) =>
        new(SCrypt.Generate(passphrase, [.. Encoding.ASCII.GetBytes($"{Version}/scrypt"), .. salt], 1 << workFactor, 8, 1, 32));

    private static byte[] Mac(byte[] fileKey, string header) =>
        HMACSHA256.HashData(Derive(fileKey, [], "header"), Encoding.ASCII.GetBytes(header));

    private static byte[] Derive(byte[] fileKey, byte[] salt, string purpose) =>
        HKDF.DeriveKey(HashAlgorithmName.SHA256, fileKey, 32, salt, Encoding.ASCII.GetBytes(purpose));

    private static byte[] Draw(int count) => RandomNumberGenerator.GetBytes(count);

    private static string Encode(byte[] bytes) => Convert.ToBase64String(bytes).TrimEnd('=');

    private static byte[] Decode(string text) => Convert.FromBase64String(text.PadRight((text.Length + 3) / 4 * 4, '='));

    [GeneratedRegex(
        @"^(?<signed>age-encryption\.org/v1\n-> scrypt (?<salt>[A-Za-z0-9+/]{22}) (?<factor>[1-9][0-9]?)\n"
            + @"(?<key>[A-Za-z0-9+/]{43})\n---) (?<mac>[A-Za-z0-9+/]{43})\n"
    )]
    private static partial Regex Header();
}
