using System.Buffers.Binary;

namespace Ballast.ComponentBase.VirtualAddresses.Links;

/// <summary>Numbers of up to eight bytes in packets, such as MAC addresses.</summary>
internal static class BigEndian
{
    public static byte[] Bytes(long number, int length)
    {
        Span<byte> all = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(all, number);
        return all[^length..].ToArray();
    }

    public static long Number(ReadOnlySpan<byte> bytes)
    {
        var number = 0L;
        foreach (var part in bytes)
            number = number << 8 | part;
        return number;
    }
}
