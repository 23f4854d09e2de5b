using System.Buffers.Binary;
using Microsoft.Win32.SafeHandles;

namespace Ballast.ComponentBase.Bolt;

/// <summary>
/// A meta page of a bbolt database, as etcd and containerd keep them. After the page's header, in little-endian:
/// <code>magic 4, version 4, page size 4, flags 4, root bucket 16, free list 8, pages 8, transaction 8, checksum 8</code>
/// </summary>
public sealed record BoltMeta(int PageSize, long Root, long Pages, ulong Transaction)
{
    public const uint Magic = 0xED0CDAED;
    public const int HeaderBytes = 16;

    /// <summary>The one that bbolt uses: of the first two pages, the newer that is valid. Null if neither is.</summary>
    public static BoltMeta? Read(SafeFileHandle file)
    {
        var first = At(file, 0);
        var second = At(file, first?.PageSize ?? Environment.SystemPageSize);
        return second is null || first?.Transaction >= second.Transaction ? first : second;
    }

    /// <summary>As page 0 for an even transaction, else as page 1. It has no free list, so bbolt finds the free pages itself.</summary>
    public byte[] ToPage()
    {
        const int MetaFlag = 4,
            Version = 2;
        var page = new byte[PageSize];
        (page[0], page[8]) = ((byte)(Transaction % 2), MetaFlag);
        var fields = page.AsSpan(HeaderBytes);
        BinaryPrimitives.WriteUInt32LittleEndian(fields, Magic);
        BinaryPrimitives.WriteInt32LittleEndian(fields[4..], Version);
        BinaryPrimitives.WriteInt32LittleEndian(fields[8..], PageSize);
        BinaryPrimitives.WriteInt64LittleEndian(fields[16..], Root);
        BinaryPrimitives.WriteInt64LittleEndian(fields[32..], -1);
        BinaryPrimitives.WriteInt64LittleEndian(fields[40..], Pages);
        BinaryPrimitives.WriteUInt64LittleEndian(fields[48..], Transaction);
        BinaryPrimitives.WriteUInt64LittleEndian(fields[56..], Fnv64(fields[..56]));
        return page;
    }

    private static BoltMeta? At(SafeFileHandle file, long offset)
    {
        var page = new byte[HeaderBytes + 64];
        var fields = page.AsSpan(HeaderBytes);
        if (RandomAccess.Read(file, page, offset) < page.Length || BinaryPrimitives.ReadUInt32LittleEndian(fields) != Magic)
            return null;
        var pageSize = BinaryPrimitives.ReadInt32LittleEndian(fields[8..]);
        if (pageSize is < 512 or > 1 << 20 || Fnv64(fields[..56]) != BinaryPrimitives.ReadUInt64LittleEndian(fields[56..]))
            return null;
        return new(
            pageSize,
            BinaryPrimitives.ReadInt64LittleEndian(fields[16..]),
            BinaryPrimitives.ReadInt64LittleEndian(fields[40..]),
            BinaryPrimitives.ReadUInt64LittleEndian(fields[48..])
        );
    }

    private static ulong Fnv64(ReadOnlySpan<byte> bytes)
    {
        var hash = 14695981039346656037UL;
        foreach (var b in bytes)
            hash = unchecked((hash ^ b) * 1099511628211UL);
        return hash;
    }
}
