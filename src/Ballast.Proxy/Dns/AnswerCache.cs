using Ballast.ComponentBase.Caching;
using Ballast.ComponentBase.ClusterDns;

namespace Ballast.Proxy.Dns;

/// <summary>What resolvers have said. Denials have room of their own, so a flood of made-up names evicts no address.</summary>
internal sealed class AnswerCache
{
    /// <summary>About what an entry may take in memory. A zone's answers are as large as its owner likes.</summary>
    private const int MostBytes = 8192;
    private const int BytesPerRecord = 128;

    private readonly Lock _lock = new(); // guards both shelves
    private readonly DnsSettings _settings;
    private readonly TimeProvider _time;
    private readonly Shelf _successes;
    private readonly Shelf _denials;

    public AnswerCache(DnsSettings settings, TimeProvider time)
    {
        _settings = settings;
        _time = time;
        _successes = new("success", new(settings.CacheSize));
        _denials = new("denial", new(settings.CacheSize));
        Count();
    }

    /// <summary>Null if it has none that is still valid. The records have the time that is left.</summary>
    public DnsAnswer? Find(DnsQuestion question)
    {
        if (_settings.CacheSize == 0)
            return null;
        DnsMetrics.CacheRequests.Inc();
        foreach (var shelf in (Shelf[])[_successes, _denials])
        {
            Entry? entry;
            lock (_lock)
                _ = shelf.Entries.TryGet(question, out entry);
            if (entry is not null && entry.Seconds - (int)_time.GetElapsedTime(entry.Since).TotalSeconds is > 0 and var left)
            {
                DnsMetrics.CacheHits(shelf.Type).Inc();
                return entry.Answer.Select(record => record with { Ttl = left }) with { Source = "cache" };
            }
        }
        DnsMetrics.CacheMisses.Inc();
        return null;
    }

    /// <summary>Returns the answer as later clients will get it. Failures are not kept: a resolver may be back at once.</summary>
    public DnsAnswer Keep(DnsQuestion question, DnsAnswer answer)
    {
        List<DnsRecord> all = [.. answer.Records, .. answer.Authority, .. answer.Additional];
        var soa = answer.Authority.FirstOrDefault(record => record.Type == RecordType.Soa);
        var isDenial = answer.Code == ResponseCode.NXDomain || !answer.Records.Any(record => Answers(record, question));
        // A denial is valid for as long as its SOA says, and without one not at all (RFC 2308, section 5).
        var limit =
            !isDenial ? _settings.CacheSeconds
            : soa is null ? 0
            : Math.Min(_settings.CacheSeconds, DnsWire.LongAt(soa.Data, soa.Data.Length - 4));
        var seconds = all.Select(record => record.Ttl).Append(limit).Min();
        if (
            _settings.CacheSize == 0
            || seconds <= 0
            || answer is not { Code: ResponseCode.NoError or ResponseCode.NXDomain, IsTruncated: false }
            || all.Sum(record => BytesPerRecord + (record.Name.Length * 2) + record.Data.Length) > MostBytes
        )
            return answer;
        var (shelf, other) = isDenial ? (_denials, _successes) : (_successes, _denials);
        lock (_lock)
        {
            other.Entries.Remove(question);
            shelf.Entries.Remove(question);
            if (shelf.Entries.Count == _settings.CacheSize)
                DnsMetrics.CacheEvictions(shelf.Type).Inc();
            shelf.Entries.Set(question, new(answer, _time.GetTimestamp(), seconds));
            Count();
        }
        return answer.Select(record => record with { Ttl = seconds });
    }

    private static bool Answers(DnsRecord record, DnsQuestion question) => record.Type == question.Type || question.Type == RecordType.Any;

    private void Count()
    {
        DnsMetrics.CacheEntries(_successes.Type).Set(_successes.Entries.Count);
        DnsMetrics.CacheEntries(_denials.Type).Set(_denials.Entries.Count);
    }

    private sealed record Entry(DnsAnswer Answer, long Since, int Seconds);

    private sealed record Shelf(string Type, LruCache<DnsQuestion, Entry> Entries);
}
