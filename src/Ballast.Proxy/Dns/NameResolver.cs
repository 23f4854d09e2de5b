using System.Net;
using Ballast.ComponentBase.ClusterDns;
using Ballast.ComponentBase.Commands;

namespace Ballast.Proxy.Dns;

/// <summary>Who has sent a query, and how.</summary>
internal sealed record Asker(IPAddress Address, bool OverTcp);

/// <summary>Answers a query in the order of CoreDNS's plugins: rewrites, static hosts, the cluster's zone, other resolvers.</summary>
internal sealed class NameResolver
{
    /// <summary>With a connection each, half of a client's share: a resolver that hangs leaves room for the cluster's names.</summary>
    public const int MostWaitingPerClient = DnsServer.MostPerClient / 4;

    /// <summary>ExternalName Services can point at each other in a circle.</summary>
    private const int MostAliases = 10;

    /// <summary>How long a query waits for the first list of Services after a start.</summary>
    private static readonly TimeSpan SyncTimeout = TimeSpan.FromSeconds(3);

    private readonly ClientShares _waiting = new(MostWaitingPerClient, DnsServer.MostInAll / 4);
    private readonly ClusterZone _zone;
    private readonly DnsOptions _options;
    private readonly Func<IReadOnlyList<IPEndPoint>> _ofMachine;
    private readonly ComponentContext _context;
    private volatile Configured _configured;

    /// <param name="ofMachine">The resolvers if the settings name no forwarders.</param>
    public NameResolver(ClusterZone zone, DnsOptions options, Func<IReadOnlyList<IPEndPoint>> ofMachine, ComponentContext context)
    {
        _zone = zone;
        _options = options;
        _ofMachine = ofMachine;
        _context = context;
        _configured = With(DnsSettings.None);
    }

    /// <summary>Until this ends, names outside the cluster wait: one of a stub zone would go to the wrong resolver.</summary>
    public Task SettingsKnown { get; init; } = Task.CompletedTask;

    /// <summary>Empties the cache. A name that is being looked up keeps the settings that it began with.</summary>
    public void Configure(DnsSettings settings) => _configured = With(settings);

    /// <returns>Null if the message deserves no response.</returns>
    public async Task<byte[]?> RespondAsync(byte[] message, Asker client, CancellationToken cancel)
    {
        var started = _context.Time.GetTimestamp();
        DnsQuery? query = null;
        DnsAnswer answer;
        byte[]? response;
        try
        {
            query = new(message, client.OverTcp);
            answer = query.Refusal is { } refusal ? new(refusal) : await AnswerAsync(query.Question, client, cancel);
            response = query.Respond(answer.Shuffled());
        }
        catch (Exception failure) when (failure is FormatException or TimeoutException)
        {
            response = query?.Respond(DnsAnswer.Failure) ?? DnsQuery.Reject(message);
            answer = response is null ? DnsAnswer.Failure : new(DnsWire.CodeOf(response));
        }
        if (response is not null)
            DnsMetrics.Served(client, query, answer, response.Length, _context.Time.GetElapsedTime(started));
        return response;
    }

    private Configured With(DnsSettings settings)
    {
        DnsMetrics.Configured(settings);
        return new(new(settings), new(settings, _options, _ofMachine, _waiting, _context));
    }

    private async Task<DnsAnswer> AnswerAsync(DnsQuestion question, Asker client, CancellationToken cancel)
    {
        return _configured.Forwarder.IsOwn(question) ? new(ResponseCode.Refused) : await RewrittenAsync(question, 0);

        // The client hears nothing of the other name: its resolver would take that for a forgery.
        async Task<DnsAnswer> RewrittenAsync(DnsQuestion asked, int aliases)
        {
            if (!_zone.Has(asked.Name))
                await SettingsKnown.WaitAsync(cancel);
            var configured = _configured;
            if (configured.Overrides.Rewrite(asked.Name) is not { } name)
                return await LookUpAsync(asked, configured, aliases);
            DnsMetrics.Rewrites.Inc();
            var answer = await LookUpAsync(asked with { Name = name }, configured, aliases);
            return answer with
            {
                Records =
                [
                    .. answer.Records.Select(record => DnsWire.Lower(record.Name) == name ? record with { Name = asked.Name } : record),
                ],
                Bits = answer.Bits & ~HeaderBits.AuthenticData,
            };
        }

        async Task<DnsAnswer> LookUpAsync(DnsQuestion asked, Configured configured, int aliases)
        {
            if (configured.Overrides.Answer(asked.Name, asked.Type) is { } host)
                return host;
            if (_zone.Has(asked.Name))
                await _zone.Synced.WaitAsync(SyncTimeout, _context.Time, cancel);
            if (_zone.Answer(asked.Name, asked.Type) is not { } answer)
                return await configured.Forwarder.AskAsync(asked, client, cancel);
            if (answer.Records is not [{ Type: RecordType.Cname } alias] || asked.Type is RecordType.Cname or RecordType.Any)
                return answer;
            // The resolver of a C library does not follow a CNAME itself: it expects the addresses in the same response.
            var rest = aliases == MostAliases ? DnsAnswer.Failure : await RewrittenAsync(asked with { Name = alias.Target }, aliases + 1);
            return rest.Code is ResponseCode.NoError or ResponseCode.NXDomain
                ? rest with
                {
                    Records = [alias, .. rest.Records],
                    Bits = answer.Bits | (rest.Bits & HeaderBits.Truncated),
                    Source = answer.Source,
                }
                : DnsAnswer.Failure;
        }
    }

    private sealed record Configured(Overrides Overrides, Forwarder Forwarder);
}
