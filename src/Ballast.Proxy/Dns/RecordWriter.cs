namespace Ballast.Proxy.Dns;

/// <summary>Writes the records of a response with compressed names, so that what fitted into a resolver's datagram fits again.</summary>
internal sealed class RecordWriter
{
    private const int FarthestTarget = 0x3FFF;

    private readonly List<byte> _written = [];
    private readonly Dictionary<string, int> _places = [];
    private readonly string _asked;
    private readonly int _start;
    private readonly int _end;
    private bool _isFull;

    /// <param name="question">The name that was asked for, as it was spelled.</param>
    /// <param name="start">Where in the message the records begin.</param>
    /// <param name="end">Where they must end.</param>
    public RecordWriter(string question, int start, int end)
    {
        _asked = DnsWire.Lower(question);
        _start = start;
        _end = end;
        for (var at = 0; at < question.Length; at = AfterLabel(question, at))
            _places[question[at..]] = DnsWire.HeaderLength + at;
    }

    public IReadOnlyList<byte> Written => _written;

    /// <returns>How many have fitted. After the first that has not, no more are taken.</returns>
    public int Add(IEnumerable<DnsRecord> records)
    {
        var count = 0;
        foreach (var record in records.TakeWhile(_ => !_isFull))
        {
            var before = _written.Count;
            Write(record);
            _isFull = _start + _written.Count > _end;
            if (_isFull)
                _written.RemoveRange(before, _written.Count - before);
            else
                count++;
        }
        return count;
    }

    private static int AfterLabel(string name, int at) => (name.IndexOf('.', at) is >= 0 and var dot ? dot : name.Length) + 1;

    private void Write(DnsRecord record)
    {
        // So the answer is spelled as the question was, which some clients check.
        if (DnsWire.Lower(record.Name) == _asked)
            _written.AddRange(DnsWire.Words(DnsWire.Pointer | DnsWire.HeaderLength));
        else
            WriteName(record.Name);
        _written.AddRange([.. DnsWire.Words((int)record.Type, DnsWire.ClassInternet), .. DnsWire.Long(record.Ttl), 0, 0]);
        var data = _written.Count;
        // Only the types of RFC 1035 may be compressed.
        var (at, names) = record.Type < RecordType.Txt ? DnsRecord.NamesIn(record.Type) : (0, 0);
        _written.AddRange(record.Data.AsSpan(0, at));
        for (; names > 0; names--)
            WriteName(DnsWire.ReadName(record.Data, ref at));
        _written.AddRange(record.Data.AsSpan(at));
        var length = DnsWire.Words(_written.Count - data);
        (_written[data - 2], _written[data - 1]) = (length[0], length[1]);
    }

    private void WriteName(string name)
    {
        for (var at = 0; at < name.Length; at = AfterLabel(name, at))
        {
            if (_places.TryGetValue(name[at..], out var place))
            {
                _written.AddRange(DnsWire.Words(DnsWire.Pointer | place));
                return;
            }
            if (_start + _written.Count <= FarthestTarget)
                _places[name[at..]] = _start + _written.Count;
            _written.AddRange(DnsWire.Label(name[at..(AfterLabel(name, at) - 1)]));
        }
        _written.Add(0);
    }
}
