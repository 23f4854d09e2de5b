namespace Ballast.Proxy.Dns;

/// <summary>Answers a query from the cluster's zone, or else from the machine's resolvers.</summary>
internal sealed class DnsResolver(ClusterZone zone, Forwarder forwarder, TimeProvider time)
{
    /// <summary>ExternalName Services can point at each other in a circle.</summary>
    private const int MostAliases = 8;

    /// <summary>How long a query waits for the first list of Services after a start.</summary>
    private static readonly TimeSpan SyncTimeout = TimeSpan.FromSeconds(3);
    private static readonly DnsAnswer Failure = new(ResponseCode.ServFail);

    /// <returns>Null if the message deserves no response.</returns>
    public async Task<byte[]?> RespondAsync(byte[] message, bool overTcp, CancellationToken cancel)
    {
        DnsQuery? query = null;
        try
        {
            query = new(message, overTcp);
            if (!query.IsInternet)
                return query.Respond(new(ResponseCode.Refused));
            if (zone.Has(query.Name))
                await zone.Synced.WaitAsync(SyncTimeout, time, cancel);
            return zone.Answer(query.Name, query.Type) is { } answer
                ? query.Respond(await FollowAliasesAsync(query, answer, cancel))
                : await forwarder.AskAsync(query, cancel) ?? query.Respond(Failure);
        }
        catch (Exception failure) when (failure is FormatException or TimeoutException)
        {
            return query?.Respond(Failure) ?? DnsQuery.Reject(message);
        }
    }

    /// <summary>The resolver of a C library does not follow a CNAME itself: it expects the addresses in the same response.</summary>
    private async Task<DnsAnswer> FollowAliasesAsync(DnsQuery query, DnsAnswer answer, CancellationToken cancel)
    {
        if (query.Type is not (RecordType.A or RecordType.Aaaa))
            return answer;
        var aliases = new List<DnsRecord>();
        while (answer.Records is [{ Type: RecordType.Cname, Target: { } target } alias])
        {
            if (aliases.Count == MostAliases)
                return Failure;
            aliases.Add(alias);
            answer = zone.Answer(target, query.Type) ?? await AskOutsideAsync(query.For(target), cancel);
        }
        return answer with { Records = [.. aliases, .. answer.Records] };
    }

    private async Task<DnsAnswer> AskOutsideAsync(DnsQuery query, CancellationToken cancel) =>
        await forwarder.AskAsync(query, cancel) is { } response
            ? new(DnsWire.CodeOf(response))
            {
                Records = [.. DnsWire.AddressesIn(response).Select(address => DnsRecord.Address(query.Name, address))],
            }
            : Failure;
}
