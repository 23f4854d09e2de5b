using System.Buffers.Binary;
using System.Globalization;
using Google.Protobuf;

namespace Ballast.Admin.EtcdQuorum;

/// <summary>Reads the log of a member that may be running. It is a series of protobuf records, each behind its length.</summary>
internal static class WriteAheadLog
{
    private const ulong EntryRecord = 2;

    /// <summary>
    /// Whether a restart would replay a request of the v2 API, on which etcd 3.6 panics. The health checks of 3.4 are such requests. A
    /// member's own PUTs are still allowed.
    /// </summary>
    /// <param name="walDir">Null if the log is in the data directory.</param>
    public static bool HasV2Requests(string dataDir, string? walDir)
    {
        // TERM-INDEX.snap
        var snapshot = Files(Path.Combine(dataDir, "member/snap"), "*-*.snap")
            .Select(file =>
                ulong.TryParse(Path.GetFileNameWithoutExtension(file).Split('-')[^1], NumberStyles.HexNumber, null, out var index)
                    ? index
                    : 0
            )
            .DefaultIfEmpty()
            .Max();
        return Files(walDir ?? Path.Combine(dataDir, "member/wal"), "*.wal")
            .SelectMany(Records)
            .Any(record => IsV2Request(record, snapshot));
    }

    private static string[] Files(string folder, string pattern) => Directory.Exists(folder) ? Directory.GetFiles(folder, pattern) : [];

    private static IEnumerable<byte[]> Records(string file)
    {
        using var log = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        var header = new byte[sizeof(long)];
        while (log.ReadAtLeast(header, header.Length, throwOnEndOfStream: false) == header.Length)
        {
            // The highest byte counts the padding. The rest of a segment is zeros.
            var length = BinaryPrimitives.ReadInt64LittleEndian(header) & ((1L << 56) - 1);
            if (length == 0 || length > log.Length - log.Position)
                yield break;
            var record = new byte[length];
            log.ReadExactly(record);
            log.Position += header[^1] & 7;
            yield return record;
        }
    }

    /// <summary>The fields: Record (1 type, 3 data), Entry (1 type, 3 index, 4 data), and a v2 Request (2 method).</summary>
    private static bool IsV2Request(byte[] bytes, ulong after)
    {
        try
        {
            var record = Fields(bytes);
            if (record[1].Number != EntryRecord)
                return false;
            var entry = Fields(record[3].Bytes);
            return entry[1].Number == 0
                && entry[3].Number > after
                && Fields(entry[4].Bytes)[2].Bytes is { } method
                && System.Text.Encoding.ASCII.GetString(method) is "QGET" or "SYNC" or "POST" or "DELETE";
        }
        catch (InvalidProtocolBufferException)
        {
            return false; // It is just being written.
        }
    }

    private static (ulong Number, byte[]? Bytes)[] Fields(byte[]? message)
    {
        var fields = new (ulong, byte[]?)[5];
        using var input = new CodedInputStream(message ?? []);
        while (input.ReadTag() is not 0 and var tag)
        {
            var number = WireFormat.GetTagFieldNumber(tag);
            var type = WireFormat.GetTagWireType(tag);
            if (number >= fields.Length)
                input.SkipLastField();
            else
                fields[number] = type == WireFormat.WireType.Varint ? (input.ReadUInt64(), null) : (0, input.ReadBytes().ToByteArray());
        }
        return fields;
    }
}
