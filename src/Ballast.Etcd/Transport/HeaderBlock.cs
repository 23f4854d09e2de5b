using System.Buffers;
using System.Globalization;
using System.Text;
using Grpc.Core;

namespace Ballast.Etcd.Transport;

/// <summary>
/// What gRPC needs of an answer's headers or trailers, in HPACK (RFC 7541). The connection allows its peer no dynamic table, so each block
/// stands alone.
/// </summary>
/// <param name="HttpStatus">0 in trailers.</param>
/// <param name="Code">Null if the block does not end the call.</param>
internal readonly record struct HeaderBlock(int HttpStatus, StatusCode? Code, string Message)
{
    private const int StaticEntries = 61;
    private const int FirstStatusEntry = 8;

    private static ReadOnlySpan<int> StatusEntries => [200, 204, 206, 304, 400, 404, 500];

    /// <summary>How a call ends that gets no other block. Without gRPC's own status, the answer is not etcd's.</summary>
    public Status Outcome =>
        Code is { } code
            ? new(code, Message)
            : new(
                HttpStatus is 401 or 403 or 404 ? StatusCode.Unimplemented : StatusCode.Unavailable,
                HttpStatus == 0 ? "the answer has no status" : $"the answer is not gRPC, but HTTP status {HttpStatus}"
            );

    public static void WriteRequest(ArrayBufferWriter<byte> output, bool isSecure, string authority, Call call)
    {
        const byte Post = 0x83;
        const byte Http = 0x86;
        const byte Https = 0x87;
        output.Write([Post, isSecure ? Https : Http]);
        Write(output, ":path", call.Path);
        Write(output, ":authority", authority);
        Write(output, "content-type", "application/grpc");
        Write(output, "te", "trailers");
        if (call.TimeLeft is { } left)
            Write(output, "grpc-timeout", string.Create(CultureInfo.InvariantCulture, $"{(long)left.TotalMilliseconds + 1}m"));
        for (var i = 0; i < call.Metadata?.Count; i++)
            Write(output, call.Metadata[i].Key, call.Metadata[i].Value);
    }

    /// <exception cref="InvalidDataException">The peer uses a dynamic table.</exception>
    public static HeaderBlock Read(ReadOnlySpan<byte> block)
    {
        var found = new HeaderBlock(0, null, "");
        Span<char> scratch = stackalloc char[16];
        while (!block.IsEmpty)
        {
            var kind = block[0];
            var entry = ReadInteger(
                ref block,
                prefixBits: kind >= 0x80 ? 7
                    : kind >= 0x40 ? 6
                    : kind >= 0x20 ? 5
                    : 4
            );
            if (kind is >= 0x20 and < 0x40)
                continue; // the table's new size
            if (entry > StaticEntries)
                throw new InvalidDataException("the answer's headers refer to a table that was not allowed");
            var isStatus = entry >= FirstStatusEntry && entry < FirstStatusEntry + StatusEntries.Length;
            if (kind >= 0x80)
            {
                found = isStatus ? found with { HttpStatus = StatusEntries[entry - FirstStatusEntry] } : found;
                continue;
            }
            scoped ReadOnlySpan<char> name = isStatus ? ":status" : "";
            if (entry == 0)
                name = Literal.Take(ref block).In(scratch);
            var value = Literal.Take(ref block);
            found = name switch
            {
                ":status" => found with { HttpStatus = int.Parse(value.In(scratch), CultureInfo.InvariantCulture) },
                "grpc-status" => found with { Code = (StatusCode)int.Parse(value.In(scratch), CultureInfo.InvariantCulture) },
                "grpc-message" => found with { Message = Uri.UnescapeDataString(value.ToString()) },
                _ => found,
            };
        }
        return found;
    }

    private static void Write(ArrayBufferWriter<byte> output, string name, string value)
    {
        output.Write([(byte)0]); // a literal that is not indexed
        Write(output, name);
        Write(output, value);
    }

    private static void Write(ArrayBufferWriter<byte> output, string text)
    {
        const int Prefix = 0x7F;
        var bytes = output.GetSpan(text.Length + 6);
        var at = 0;
        bytes[at++] = (byte)Math.Min(text.Length, Prefix);
        for (var rest = text.Length - Prefix; rest >= 0; rest = rest > 0x7F ? rest >> 7 : -1)
            bytes[at++] = (byte)(rest > 0x7F ? rest | 0x80 : rest);
        output.Advance(at + Encoding.ASCII.GetBytes(text, bytes[at..]));
    }

    private static int ReadInteger(ref ReadOnlySpan<byte> block, int prefixBits)
    {
        var most = (1 << prefixBits) - 1;
        var (value, read) = (block[0] & most, 1);
        for (var (goesOn, shift) = (value == most, 0); goesOn; shift += 7)
        {
            value = checked(value + ((block[read] & 0x7F) << shift));
            goesOn = block[read++] >= 0x80;
        }
        block = block[read..];
        return value;
    }

    /// <summary>A name or a value, which is decoded only if it is of interest.</summary>
    private readonly ref struct Literal(ReadOnlySpan<byte> bytes, bool isCoded)
    {
        private readonly ReadOnlySpan<byte> _bytes = bytes;

        public static Literal Take(scoped ref ReadOnlySpan<byte> block)
        {
            var isCoded = block[0] >= 0x80;
            var length = ReadInteger(ref block, prefixBits: 7);
            var taken = new Literal(block[..length], isCoded);
            block = block[length..];
            return taken;
        }

        /// <summary>As much of it as fits.</summary>
        public ReadOnlySpan<char> In(Span<char> text) =>
            text[
                ..(isCoded ? Huffman.Decode(_bytes, text) : Encoding.ASCII.GetChars(_bytes[..Math.Min(_bytes.Length, text.Length)], text))
            ];

        public override string ToString() => _bytes.IsEmpty ? "" : new(In(new char[2 * _bytes.Length]));
    }
}
