using System.Buffers.Binary;
using Ballast.ApiMachinery.Protobuf;

namespace Ballast.ApiServer.Storage;

/// <summary>
/// Makes the value of each write unique, although others may write the same object: 64 random bits that every reader ignores, upstream's
/// kube-apiserver included. After JSON they are white space, two bits a character. In protobuf they are an unknown field of the envelope.
/// </summary>
internal static class WriteMark
{
    private const int Length = 32;

    private static ReadOnlySpan<byte> Characters => " \t\n\r"u8;

    // Field 2047, eight bytes wide. The envelope's own fields are 1 to 4.
    private static ReadOnlySpan<byte> ProtobufTag => [0xF9, 0x7F];

    /// <summary>The object, in JSON or protobuf, with a mark that no other write has.</summary>
    public static byte[] Append(ReadOnlySpan<byte> encoded)
    {
        Span<byte> random = stackalloc byte[sizeof(ulong)];
        RandomBytes.Fill(random);
        if (encoded.StartsWith(ProtobufObject.Magic))
            return [.. encoded, .. ProtobufTag, .. random];
        var bits = BinaryPrimitives.ReadUInt64LittleEndian(random);
        var marked = GC.AllocateUninitializedArray<byte>(encoded.Length + Length);
        encoded.CopyTo(marked);
        for (var i = 0; i < Length; i++, bits >>= 2)
            marked[encoded.Length + i] = Characters[(int)(bits & 3)];
        return marked;
    }

    /// <summary>The JSON without its trailing mark.</summary>
    public static ReadOnlySpan<byte> Trim(ReadOnlySpan<byte> stored) => stored.TrimEnd(Characters);
}
