using System.Security.Cryptography;

namespace Ballast.Proxy.Dns;

/// <summary>All that an answer depends on.</summary>
/// <param name="Name">In lower case, without a dot at the end.</param>
/// <param name="Type">The type of record.</param>
/// <param name="DnssecOk">The client wants signatures.</param>
/// <param name="CheckingDisabled">The client checks them itself.</param>
internal sealed record DnsQuestion(string Name, RecordType Type, bool DnssecOk = false, bool CheckingDisabled = false);

/// <summary>A standard query with one question, and the responses to it.</summary>
internal sealed class DnsQuery
{
    public const int LargestDatagram = 4096;

    private const int Opcode = 0x7800;
    private const int DnssecOk = 0x8000;
    private const int PlainDatagram = 512;

    /// <summary>Passes any path without being fragmented. A larger answer is fetched over TCP.</summary>
    private const int SafeDatagram = 1232;

    private readonly string _spelling;
    private readonly int _questionEnd;
    private readonly HeaderBits _bits;
    private readonly int? _ednsSize;

    /// <exception cref="FormatException">It is not such a query.</exception>
    public DnsQuery(byte[] message, bool overTcp)
    {
        Message = message;
        OverTcp = overTcp;
        _bits = (HeaderBits)DnsWire.WordAt(message, 2);
        if (_bits.HasFlag(HeaderBits.Response) || ((int)_bits & Opcode) != 0 || DnsWire.WordAt(message, 4) != 1)
            throw new FormatException("not a standard query with one question");
        var at = DnsWire.HeaderLength;
        _spelling = DnsWire.ReadName(message, ref at);
        Question = new(
            DnsWire.Lower(_spelling),
            (RecordType)DnsWire.WordAt(message, at),
            false,
            _bits.HasFlag(HeaderBits.CheckingDisabled)
        );
        if (DnsWire.WordAt(message, at + 2) != DnsWire.ClassInternet || Question.Type is RecordType.Axfr or RecordType.Ixfr)
            Refusal = ResponseCode.Refused;
        _questionEnd = at + 4;
        if (message.AsSpan(_questionEnd) is not [0, 0, (byte)RecordType.Opt, ..])
            return;
        _ednsSize = Math.Clamp(DnsWire.WordAt(message, _questionEnd + 3), PlainDatagram, LargestDatagram);
        Question = Question with { DnssecOk = (DnsWire.WordAt(message, _questionEnd + 7) & DnssecOk) != 0 };
        if (message[_questionEnd + 6] != 0)
            Refusal = ResponseCode.BadVers;
    }

    public byte[] Message { get; }

    public bool OverTcp { get; }

    public DnsQuestion Question { get; }

    /// <summary>Null if the question is one that this server takes.</summary>
    public ResponseCode? Refusal { get; }

    /// <summary>The response to a message that is not such a query; null if it deserves none.</summary>
    public static byte[]? Reject(byte[] message)
    {
        if (message.Length < DnsWire.HeaderLength || ((HeaderBits)DnsWire.WordAt(message, 2)).HasFlag(HeaderBits.Response))
            return null;
        var opcode = DnsWire.WordAt(message, 2) & Opcode;
        var code = opcode == 0 ? ResponseCode.FormErr : ResponseCode.NotImp;
        return DnsWire.Words(DnsWire.WordAt(message, 0), (int)HeaderBits.Response | opcode | (int)code, 0, 0, 0, 0);
    }

    /// <summary>A query to a resolver. Its ID is never the client's: a pod that knew it could forge what other pods are told.</summary>
    /// <exception cref="FormatException">The name is too long.</exception>
    public static DnsQuery For(DnsQuestion question, bool overTcp, bool withEdns = true)
    {
        var bits = HeaderBits.RecursionDesired | HeaderBits.AuthenticData | (question.CheckingDisabled ? HeaderBits.CheckingDisabled : 0);
        return new(
            [
                .. DnsWire.Words(RandomNumberGenerator.GetInt32(1 << 16), (int)bits, 1, 0, 0, withEdns ? 1 : 0),
                .. DnsWire.Name(question.Name),
                .. DnsWire.Words((int)question.Type, DnsWire.ClassInternet),
                .. withEdns ? Edns(SafeDatagram, ResponseCode.NoError, question) : [],
            ],
            overTcp
        );
    }

    /// <summary>It must repeat the ID and the question (RFC 5452). A resolver that refuses the query may leave the question out.</summary>
    public bool IsAnsweredBy(byte[] response) =>
        response.Length >= DnsWire.HeaderLength
        && DnsWire.WordAt(response, 0) == DnsWire.WordAt(Message, 0)
        && ((HeaderBits)DnsWire.WordAt(response, 2)).HasFlag(HeaderBits.Response)
        && DnsWire.WordAt(response, 4) switch
        {
            0 => DnsWire.CodeOf(response) is not (ResponseCode.NoError or ResponseCode.NXDomain),
            1 => response.Length >= _questionEnd && Folded(response).SequenceEqual(Folded(Message)),
            _ => false,
        };

    /// <summary>Holds as many records as fit. If some that matter do not, it tells the client to ask again over TCP.</summary>
    /// <exception cref="FormatException">A name is too long.</exception>
    public byte[] Respond(DnsAnswer answer)
    {
        var edns = _ednsSize is null ? [] : Edns(LargestDatagram, answer.Code, Question);
        var writer = new RecordWriter(_spelling, _questionEnd, (OverTcp ? ushort.MaxValue : _ednsSize ?? PlainDatagram) - edns.Length);
        var answers = writer.Add(answer.Records);
        var authority = writer.Add(answer.Authority);
        var additional = writer.Add(answer.Additional);
        var bits = HeaderBits.Response | HeaderBits.RecursionAvailable | answer.Bits;
        bits |= _bits & (HeaderBits.RecursionDesired | HeaderBits.CheckingDisabled);
        if (answers < answer.Records.Count || (authority < answer.Authority.Count && answers == 0))
            bits |= HeaderBits.Truncated;
        // Only for a client that has shown that it knows this bit (RFC 6840, section 5.8).
        if (!Question.DnssecOk && !_bits.HasFlag(HeaderBits.AuthenticData))
            bits &= ~HeaderBits.AuthenticData;
        var flags = (int)bits | ((int)answer.Code & 0xF);
        var header = DnsWire.Words(DnsWire.WordAt(Message, 0), flags, 1, answers, authority, additional + Math.Sign(edns.Length));
        return [.. header, .. Message.AsSpan(DnsWire.HeaderLength.._questionEnd), .. writer.Written, .. edns];
    }

    /// <summary>The record by which either side says that it takes larger datagrams (EDNS, RFC 6891).</summary>
    private static byte[] Edns(int size, ResponseCode code, DnsQuestion question) =>
        [0, .. DnsWire.Words((int)RecordType.Opt, size, (int)code >> 4 << 8, question.DnssecOk ? DnssecOk : 0, 0)];

    /// <summary>The question, with its name in lower case.</summary>
    private IEnumerable<int> Folded(byte[] message) =>
        Enumerable
            .Range(DnsWire.HeaderLength, _questionEnd - DnsWire.HeaderLength)
            .Select(at => at < _questionEnd - 4 && char.IsAsciiLetterUpper((char)message[at]) ? message[at] | 0x20 : message[at]);
}
