namespace Ballast.Proxy.Dns;

/// <summary>The content of a response.</summary>
internal sealed record DnsAnswer(ResponseCode Code)
{
    public static DnsAnswer Failure { get; } = new(ResponseCode.ServFail);

    public IReadOnlyList<DnsRecord> Records { get; init; } = [];

    public IReadOnlyList<DnsRecord> Authority { get; init; } = [];

    public IReadOnlyList<DnsRecord> Additional { get; init; } = [];

    /// <summary>Any of authoritative, truncated and authentic data.</summary>
    public HeaderBits Bits { get; init; }

    /// <summary>For the metrics: the plugin of CoreDNS that would have given it.</summary>
    public string Source { get; init; } = "";

    public bool IsTruncated => Bits.HasFlag(HeaderBits.Truncated);

    /// <summary>Reads a resolver's response to one question.</summary>
    /// <exception cref="FormatException">It is malformed.</exception>
    public static DnsAnswer Read(byte[] response)
    {
        const HeaderBits Kept = HeaderBits.Authoritative | HeaderBits.Truncated | HeaderBits.AuthenticData;
        var answer = new DnsAnswer(DnsWire.CodeOf(response)) { Bits = (HeaderBits)DnsWire.WordAt(response, 2) & Kept, Source = "forward" };
        var at = DnsWire.HeaderLength;
        if (DnsWire.WordAt(response, 4) == 0)
            return answer;
        _ = DnsWire.ReadName(response, ref at);
        at += 4;
        try
        {
            return answer with { Records = Section(6), Authority = Section(8), Additional = Section(10) };
        }
        catch (FormatException) when (answer.IsTruncated)
        {
            // Some resolvers cut a message in the middle of a record.
            return answer;
        }

        // The OPT record is about this hop only.
        List<DnsRecord> Section(int countAt)
        {
            List<DnsRecord> records = [];
            for (var left = DnsWire.WordAt(response, countAt); left > 0; left--)
                records.Add(ReadRecord(response, ref at));
            return records.FindAll(record => record.Type != RecordType.Opt);
        }
    }

    /// <summary>The same with every record changed.</summary>
    public DnsAnswer Select(Func<DnsRecord, DnsRecord> change) =>
        this with
        {
            Records = [.. Records.Select(change)],
            Authority = [.. Authority.Select(change)],
            Additional = [.. Additional.Select(change)],
        };

    /// <summary>Most clients use the first address. Aliases stay before their targets, where C libraries expect them.</summary>
    public DnsAnswer Shuffled()
    {
        return Records.Count < 2
            ? this
            : this with
            {
                Records = [.. Records.Where(r => !IsChoice(r)), .. Records.Where(IsChoice).Shuffle()],
            };

        static bool IsChoice(DnsRecord record) => record.Type is RecordType.A or RecordType.Aaaa or RecordType.MX or RecordType.Srv;
    }

    private static DnsRecord ReadRecord(byte[] message, ref int at)
    {
        var name = DnsWire.ReadName(message, ref at);
        var type = (RecordType)DnsWire.WordAt(message, at);
        var ttl = DnsWire.LongAt(message, at + 4);
        var start = at + 10;
        at = start + DnsWire.WordAt(message, at + 8);
        var (offset, count) = DnsRecord.NamesIn(type);
        var data = new List<byte>();
        var next = start + offset;
        data.AddRange(DnsWire.Slice(message, start, offset));
        for (; count > 0; count--)
            data.AddRange(DnsWire.Name(DnsWire.ReadName(message, ref next)));
        data.AddRange(DnsWire.Slice(message, next, at - next));
        // A TTL with its highest bit set counts as 0 (RFC 2181, section 8).
        return new(name, type, [.. data]) { Ttl = Math.Max(0, ttl) };
    }
}
