using System.Buffers;
using System.Buffers.Binary;

namespace Ballast.Etcd.Transport;

internal enum FrameType : byte
{
    Data = 0,
    Headers = 1,
    Reset = 3,
    Settings = 4,
    Ping = 6,
    GoAway = 7,
    WindowUpdate = 8,
    Continuation = 9,
}

/// <summary>A frame of HTTP/2 (RFC 9113, section 4).</summary>
/// <param name="Stream">0 for the connection itself.</param>
internal readonly record struct Frame(FrameType Type, byte Flags, int Stream, ReadOnlyMemory<byte> Payload)
{
    public const int HeaderLength = 9;

    /// <summary>The protocol's default, which every peer must accept.</summary>
    public const int MaxPayload = 16_384;

    public const byte EndStream = 0x1;
    public const byte Ack = 0x1;
    public const byte EndHeaders = 0x4;
    private const byte Padded = 0x8;
    private const byte Priority = 0x20;

    public bool Has(byte flag) => (Flags & flag) != 0;

    /// <summary>What a frame of data or headers carries, without padding and priority.</summary>
    public ReadOnlyMemory<byte> Content
    {
        get
        {
            var content = Has(Padded) ? Payload[1..^Payload.Span[0]] : Payload;
            return Type == FrameType.Headers && Has(Priority) ? content[5..] : content;
        }
    }

    /// <summary>A stream's number, a size or an error code.</summary>
    public int NumberAt(int offset) => BinaryPrimitives.ReadInt32BigEndian(Payload.Span[offset..]) & int.MaxValue;

    /// <summary>Takes the first frame off <paramref name="bytes"/>, if all of it is there.</summary>
    /// <exception cref="InvalidDataException">The peer speaks something else.</exception>
    public static bool TryTake(ref ReadOnlyMemory<byte> bytes, out Frame frame)
    {
        frame = default;
        var header = bytes.Span;
        if (header.Length < HeaderLength)
            return false;
        var length = (int)(BinaryPrimitives.ReadUInt32BigEndian(header) >> 8);
        if (length > MaxPayload)
            throw new InvalidDataException("the answer is not HTTP/2");
        if (header.Length < HeaderLength + length)
            return false;
        var stream = BinaryPrimitives.ReadInt32BigEndian(header[5..]) & int.MaxValue;
        frame = new((FrameType)header[3], header[4], stream, bytes.Slice(HeaderLength, length));
        bytes = bytes[(HeaderLength + length)..];
        return true;
    }

    public static void Write(ArrayBufferWriter<byte> output, FrameType type, byte flags, int stream, ReadOnlySpan<byte> payload)
    {
        var frame = output.GetSpan(HeaderLength + payload.Length);
        BinaryPrimitives.WriteInt32BigEndian(frame, (payload.Length << 8) | (byte)type);
        frame[4] = flags;
        BinaryPrimitives.WriteInt32BigEndian(frame[5..], stream);
        payload.CopyTo(frame[HeaderLength..]);
        output.Advance(HeaderLength + payload.Length);
    }

    /// <summary>Writes a frame that carries one number.</summary>
    public static void Write(ArrayBufferWriter<byte> output, FrameType type, int stream, int number)
    {
        Span<byte> payload = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(payload, number);
        Write(output, type, 0, stream, payload);
    }
}
