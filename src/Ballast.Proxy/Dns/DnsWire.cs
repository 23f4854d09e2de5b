using System.Buffers.Binary;
using System.Text;

namespace Ballast.Proxy.Dns;

/// <summary>The pieces that DNS messages are made of (RFC 1035, section 4). What is malformed is a <see cref="FormatException"/>.</summary>
internal static class DnsWire
{
    public const int HeaderLength = 12;
    public const int ClassInternet = 1;
    public const int Pointer = 0xC000;

    private const int LongestLabel = 63;
    private const int LongestName = 255;

    /// <summary>Stands for a dot within a label, which must not make two labels of it. No byte reads as this.</summary>
    private const char InnerDot = '\u2024';

    public static byte[] Words(params ReadOnlySpan<int> words)
    {
        var bytes = new byte[words.Length * 2];
        for (var i = 0; i < words.Length; i++)
            BinaryPrimitives.WriteUInt16BigEndian(bytes.AsSpan(i * 2), (ushort)words[i]);
        return bytes;
    }

    public static byte[] Long(int number) => Words(number >> 16, number);

    public static byte[] Label(string label) =>
        label.Length <= LongestLabel
            ? [(byte)label.Length, .. Encoding.Latin1.GetBytes(label.Replace(InnerDot, '.'))]
            : throw new FormatException($"the label {label} is too long");

    public static byte[] Name(string name) =>
        name.Length + 2 <= LongestName
            ? [.. name.Split('.', StringSplitOptions.RemoveEmptyEntries).SelectMany(Label), 0]
            : throw new FormatException($"the name {name} is too long");

    /// <summary>Only ASCII letters have a case in a name (RFC 4343).</summary>
    public static string Lower(string name) =>
        name.AsSpan().ContainsAnyInRange('A', 'Z')
            ? string.Concat(name.Select(c => char.IsAsciiLetterUpper(c) ? (char)(c | 0x20) : c))
            : name;

    public static ReadOnlySpan<byte> Slice(byte[] message, int at, int length) =>
        at >= 0 && length >= 0 && at + length <= message.Length
            ? message.AsSpan(at, length)
            : throw new FormatException("the message ends early");

    public static int WordAt(byte[] message, int at) => BinaryPrimitives.ReadUInt16BigEndian(Slice(message, at, 2));

    public static int LongAt(byte[] message, int at) => BinaryPrimitives.ReadInt32BigEndian(Slice(message, at, 4));

    public static ResponseCode CodeOf(byte[] response) => (ResponseCode)(WordAt(response, 2) & 0xF);

    /// <summary>Reads a name as it is spelled, and moves past it. Each pointer must lead before the last, so none can loop.</summary>
    public static string ReadName(byte[] message, ref int at)
    {
        var name = new StringBuilder();
        var next = at;
        var start = at;
        var pointers = 0;
        while (Slice(message, next, 1)[0] is > 0 and var length)
        {
            if (length <= LongestLabel)
            {
                name.Append(Encoding.Latin1.GetString(Slice(message, next + 1, length)).Replace('.', InnerDot)).Append('.');
                next += 1 + length;
            }
            else if (WordAt(message, next) - Pointer is >= HeaderLength and var target && target < start)
            {
                at = pointers++ == 0 ? next + 2 : at;
                next = start = target;
            }
            else
                throw new FormatException("a name has a wrong pointer");
            if (name.Length >= LongestName || pointers > LongestName / 2)
                throw new FormatException("a name is too long");
        }
        at = pointers == 0 ? next + 1 : at;
        return name.ToString(0, Math.Max(0, name.Length - 1));
    }

    /// <summary>Over TCP, a message is prefixed with its length.</summary>
    /// <exception cref="EndOfStreamException">The other side has closed the connection.</exception>
    public static async Task<byte[]> ReadAsync(Stream stream, CancellationToken cancel)
    {
        var length = new byte[2];
        await stream.ReadExactlyAsync(length, cancel);
        var message = new byte[WordAt(length, 0)];
        await stream.ReadExactlyAsync(message, cancel);
        return message;
    }

    public static ValueTask WriteAsync(Stream stream, byte[] message, CancellationToken cancel) =>
        stream.WriteAsync((byte[])[.. Words(message.Length), .. message], cancel);
}

/// <summary>The second word of a header, without the response code.</summary>
[Flags]
internal enum HeaderBits
{
    None = 0,
    CheckingDisabled = 0x0010,
    AuthenticData = 0x0020,
    RecursionAvailable = 0x0080,
    RecursionDesired = 0x0100,
    Truncated = 0x0200,
    Authoritative = 0x0400,
    Response = 0x8000,
}
