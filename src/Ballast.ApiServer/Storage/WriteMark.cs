using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Ballast.ApiServer.Storage;

/// <summary>
/// Identifies the write that produced a value, even if other writers send identical bytes: 64 random bits encoded as trailing whitespace,
/// two bits per character. No reader of the JSON sees it, upstream's kube-apiserver included.
/// </summary>
internal static class WriteMark
{
    public const int Length = 32;

    private static ReadOnlySpan<byte> Characters => " \t\n\r"u8;

    /// <summary>The JSON with a mark that no other write has.</summary>
    public static byte[] Append(ReadOnlySpan<byte> json)
    {
        Span<byte> random = stackalloc byte[sizeof(ulong)];
        RandomNumberGenerator.Fill(random);
        var bits = BinaryPrimitives.ReadUInt64LittleEndian(random);
        var marked = GC.AllocateUninitializedArray<byte>(json.Length + Length);
        json.CopyTo(marked);
        for (var i = 0; i < Length; i++, bits >>= 2)
            marked[json.Length + i] = Characters[(int)(bits & 3)];
        return marked;
    }

    /// <summary>The JSON without its trailing mark.</summary>
    public static ReadOnlySpan<byte> Trim(ReadOnlySpan<byte> stored) => stored.TrimEnd(Characters);

    /// <summary>Whether <paramref name="stored"/> came from the same <see cref="Append"/> as <paramref name="marked"/>.</summary>
    public static bool IsSame(ReadOnlySpan<byte> marked, ReadOnlySpan<byte> stored) =>
        stored.Length >= Length && stored[^Length..].SequenceEqual(marked[^Length..]);
}
