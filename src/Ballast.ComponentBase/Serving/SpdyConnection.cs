using System.Buffers.Binary;
using System.Text;

namespace Ballast.ComponentBase.Serving;

/// <summary>The frames of SPDY/3.1, for either end. Kubernetes uses it without flow control.</summary>
/// <remarks>One caller may read while others write.</remarks>
public sealed class SpdyConnection(Stream connection) : IDisposable
{
    public const string Protocol = "SPDY/3.1";

    private const int HeaderSize = 8;
    private const uint Fin = 1 << 24;
    private const uint LengthMask = Fin - 1;
    private const int LargestControlFrame = 16 * 1024;

    private readonly byte[] _header = new byte[HeaderSize];
    private readonly SemaphoreSlim _writing = new(1);
    private bool _hasSentHeaders;

    /// <summary>Waits for the next frame, and answers pings. The caller must read a data frame with <see cref="ReadDataAsync"/>.</summary>
    /// <returns>Null when the other end has ended the session.</returns>
    /// <exception cref="IOException">The connection broke, or the other end does not follow the protocol.</exception>
    public async Task<SpdyFrame?> NextAsync(CancellationToken cancel)
    {
        while (await ReadHeaderAsync(cancel))
        {
            var kind = BinaryPrimitives.ReadUInt32BigEndian(_header);
            var word = BinaryPrimitives.ReadUInt32BigEndian(_header.AsSpan(4));
            var length = (int)(word & LengthMask);
            var isLast = (word & Fin) != 0;
            if (kind < SpdyFrame.Control)
                return new(kind, length, isLast, []);
            if (length > LargestControlFrame)
                throw new IOException("invalid SPDY frame");
            if (kind == SpdyFrame.GoAway)
                break;
            var payload = new byte[length];
            await ReadDataAsync(payload, cancel);
            if (kind != SpdyFrame.Ping)
                return new(kind, length, isLast, payload);
            await WriteAsync(kind, payload, last: false, cancel);
        }
        return null;
    }

    public ValueTask ReadDataAsync(Memory<byte> buffer, CancellationToken cancel) => connection.ReadExactlyAsync(buffer, cancel);

    /// <summary>Opens a stream with one header. Streams are opened and accepted one at a time.</summary>
    public Task OpenAsync(uint stream, string header, string value, CancellationToken cancel)
    {
        // No associated stream, no priority.
        byte[] payload = [.. Number(stream), .. Number(0), 0, 0, .. HeaderBlock([.. Number(1), .. Text(header), .. Text(value)])];
        return WriteAsync(SpdyFrame.SynStream, payload, last: false, cancel);
    }

    public Task AcceptAsync(uint stream, CancellationToken cancel) =>
        WriteAsync(SpdyFrame.SynReply, (byte[])[.. Number(stream), .. HeaderBlock(Number(0))], last: false, cancel);

    /// <summary>Sends less than 16 MiB on a stream, and closes it for writing if <paramref name="last"/> is set.</summary>
    public async Task WriteAsync(uint stream, ReadOnlyMemory<byte> data, bool last, CancellationToken cancel)
    {
        byte[] frame = [.. Number(stream), .. Number((last ? Fin : 0) | (uint)data.Length), .. data.Span];
        await _writing.WaitAsync(cancel);
        try
        {
            await connection.WriteAsync(frame, cancel);
            await connection.FlushAsync(cancel);
        }
        finally
        {
            _writing.Release();
        }
    }

    public void Dispose() => _writing.Dispose();

    /// <summary>An uncompressed block of less than 64 KiB (RFC 1951, 3.2.4). A compressor would take 300 KiB to write it.</summary>
    public static byte[] Stored(ReadOnlySpan<byte> data) =>
        [0, (byte)data.Length, (byte)(data.Length >> 8), (byte)~data.Length, (byte)(~data.Length >> 8), .. data];

    public static byte[] Text(string value) => [.. Number((uint)value.Length), .. Encoding.ASCII.GetBytes(value)];

    private static byte[] Number(uint value) => [(byte)(value >> 24), (byte)(value >> 16), (byte)(value >> 8), (byte)value];

    /// <summary>All blocks of a connection are one zlib stream, whose preset dictionary is optional. The empty block flushes.</summary>
    private byte[] HeaderBlock(byte[] headers)
    {
        byte[] start = _hasSentHeaders ? [] : [0x78, 0x01];
        _hasSentHeaders = true;
        return [.. start, .. Stored(headers), .. Stored([])];
    }

    private async ValueTask<bool> ReadHeaderAsync(CancellationToken cancel)
    {
        // TLS holds no buffer while it waits for zero bytes.
        _ = await connection.ReadAsync(Memory<byte>.Empty, cancel);
        return await connection.ReadAtLeastAsync(_header, HeaderSize, throwOnEndOfStream: false, cancel) == HeaderSize;
    }
}

/// <param name="Kind">The id of a data frame's stream, or one of the constants.</param>
/// <param name="Length">Of what follows the frame's header.</param>
/// <param name="IsLast">The sender has closed the stream for writing.</param>
/// <param name="Payload">Of a control frame.</param>
public readonly record struct SpdyFrame(uint Kind, int Length, bool IsLast, byte[] Payload)
{
    public const uint SynStream = 0x8003_0001;
    public const uint SynReply = 0x8003_0002;
    public const uint Reset = 0x8003_0003;
    internal const uint Ping = 0x8003_0006;
    internal const uint GoAway = 0x8003_0007;

    /// <summary>A control frame starts with this bit, the version and its type.</summary>
    internal const uint Control = 0x8000_0000;

    public bool IsData => Kind < Control;
}
