using System.Security.Cryptography;
using System.Text;

namespace Ballast.Proxy.Dns;

/// <summary>A standard query with one question, and the responses to it.</summary>
internal sealed class DnsQuery
{
    // Flags of the header.
    private const int IsResponse = 0x8000;
    private const int Opcode = 0x7800;
    private const int Authoritative = 0x0400;
    private const int Truncated = 0x0200;
    private const int RecursionDesired = 0x0100;
    private const int RecursionAvailable = 0x0080;

    private const int PointerToQuestion = 0xC000 | DnsWire.HeaderLength;
    private const int PlainDatagram = 512;
    public const int LargestDatagram = 4096;

    /// <summary>The record by which either side says that it takes larger datagrams (EDNS, RFC 6891).</summary>
    private static readonly byte[] Edns = [0, .. DnsWire.Words((int)RecordType.Opt, LargestDatagram, 0, 0, 0)];

    private readonly int _questionEnd;
    private readonly int? _ednsSize;

    /// <exception cref="FormatException">It is not such a query.</exception>
    public DnsQuery(byte[] message, bool overTcp)
    {
        (Message, OverTcp) = (message, overTcp);
        if ((DnsWire.WordAt(message, 2) & (IsResponse | Opcode)) != 0 || DnsWire.WordAt(message, 4) != 1)
            throw new FormatException("not a standard query with one question");
        var (labels, at) = (new List<string>(), DnsWire.HeaderLength);
        while (DnsWire.Slice(message, at++, 1)[0] is > 0 and var length)
        {
            if (length > DnsWire.LongestLabel || at + length - DnsWire.HeaderLength >= DnsWire.LongestName)
                throw new FormatException("the name is compressed or too long");
            // A dot within a label must not make two labels of it. No name of the cluster has a space.
            labels.Add(Encoding.Latin1.GetString(DnsWire.Slice(message, at, length)).Replace('.', ' '));
            at += length;
        }
        Name = string.Join('.', labels).ToLowerInvariant();
        Type = (RecordType)DnsWire.WordAt(message, at);
        IsInternet = DnsWire.WordAt(message, at + 2) == DnsWire.ClassInternet;
        _questionEnd = at + 4;
        if (message.AsSpan(_questionEnd).StartsWith(Edns.AsSpan(0, 3)))
            _ednsSize = Math.Clamp(DnsWire.WordAt(message, _questionEnd + 3), PlainDatagram, LargestDatagram);
    }

    public byte[] Message { get; }

    public bool OverTcp { get; }

    /// <summary>In lower case, without a dot at the end.</summary>
    public string Name { get; }

    public RecordType Type { get; }

    public bool IsInternet { get; }

    private ReadOnlySpan<byte> Question => Message.AsSpan(DnsWire.HeaderLength.._questionEnd);

    /// <summary>The response to a message that is not such a query; null if it deserves none.</summary>
    public static byte[]? Reject(byte[] message)
    {
        if (message.Length < DnsWire.HeaderLength || (DnsWire.WordAt(message, 2) & IsResponse) != 0)
            return null;
        var opcode = DnsWire.WordAt(message, 2) & Opcode;
        var code = opcode == 0 ? ResponseCode.FormErr : ResponseCode.NotImp;
        return DnsWire.Words(DnsWire.WordAt(message, 0), IsResponse | opcode | (int)code, 0, 0, 0, 0);
    }

    /// <summary>A new query of the same type for another name.</summary>
    public DnsQuery For(string name)
    {
        var header = DnsWire.Words(RandomNumberGenerator.GetInt32(1 << 16), RecursionDesired, 1, 0, 0, 1);
        return new([.. header, .. DnsWire.Name(name), .. DnsWire.Words((int)Type, DnsWire.ClassInternet), .. Edns], OverTcp);
    }

    public bool IsAnsweredBy(byte[] response) =>
        response.Length >= DnsWire.HeaderLength
        && DnsWire.WordAt(response, 0) == DnsWire.WordAt(Message, 0)
        && (DnsWire.WordAt(response, 2) & IsResponse) != 0;

    /// <summary>Holds as many records as fit. If some do not, it tells the client to ask again over TCP.</summary>
    public byte[] Respond(DnsAnswer answer)
    {
        var edns = _ednsSize is null ? [] : Edns;
        var room = (OverTcp ? ushort.MaxValue : _ednsSize ?? PlainDatagram) - _questionEnd - edns.Length;
        var flags = IsResponse | Authoritative | RecursionAvailable | (DnsWire.WordAt(Message, 2) & RecursionDesired) | (int)answer.Code;
        var (body, count) = (new List<byte>(), 0);
        foreach (var record in answer.Records.Concat(answer.Authority).Select(Encode))
        {
            if (body.Count + record.Length > room)
            {
                flags |= Truncated;
                break;
            }
            body.AddRange(record);
            count++;
        }
        var answers = Math.Min(count, answer.Records.Count);
        var header = DnsWire.Words(DnsWire.WordAt(Message, 0), flags, 1, answers, count - answers, edns.Length == 0 ? 0 : 1);
        return [.. header, .. Question, .. body, .. edns];
    }

    private byte[] Encode(DnsRecord record) =>
        [
            .. record.Name == Name ? DnsWire.Words(PointerToQuestion) : DnsWire.Name(record.Name),
            .. DnsWire.Words((int)record.Type, DnsWire.ClassInternet, 0, DnsRecord.TtlSeconds, record.Data.Length),
            .. record.Data,
        ];
}
