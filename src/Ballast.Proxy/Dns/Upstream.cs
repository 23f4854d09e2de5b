using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Linux;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.Dns;

/// <summary>One resolver of one zone, and how it has been doing.</summary>
/// <param name="address">The resolver.</param>
/// <param name="zone">What it is asked for; empty for all names.</param>
/// <param name="netns">The path of the network namespace from which it is asked; null for this process's.</param>
internal sealed class Upstream(IPEndPoint address, string zone, string? netns, ComponentContext context)
{
    /// <summary>Short enough to try a second resolver before a client gives up, which is after 5 s.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan ProbePause = TimeSpan.FromSeconds(1);

    private readonly ILogger _log = context.Logs.CreateLogger<Upstream>();
    private readonly Lock _lock = new(); // guards the start of a probe
    private Task _probe = Task.CompletedTask;
    private volatile string? _probedName;
    private volatile bool _hasProbeReturned;
    private long _lastAnswer;

    /// <summary>It has answered nothing since it last failed.</summary>
    public bool IsDown { get; private set; }

    /// <summary>It passes our queries back to us.</summary>
    public bool Loops { get; private set; }

    /// <summary>A timestamp; 0 for never.</summary>
    public long LastAnswer => Volatile.Read(ref _lastAnswer);

    /// <returns>Null if it does not answer. The answer is truncated only if TCP has failed too.</returns>
    /// <exception cref="FormatException">The name is too long.</exception>
    public async Task<DnsAnswer?> AskAsync(DnsQuestion question, bool overTcp, CancellationToken cancel)
    {
        var answer = await TryAsync(DnsQuery.For(question, overTcp), cancel);
        var knowsEdns = answer?.Code != ResponseCode.FormErr;
        if (!knowsEdns)
            answer = await TryAsync(DnsQuery.For(question, overTcp, withEdns: false), cancel);
        if (answer is { IsTruncated: true } && !overTcp)
            answer = await TryAsync(DnsQuery.For(question, overTcp: true, knowsEdns), cancel) ?? answer;
        Note(answer is not null);
        return answer;
    }

    /// <summary>
    /// While it is down, asks it in the background for a name that nobody has, so that no client has to wait to see whether it is back.
    /// If that query arrives here, there is a loop.
    /// </summary>
    public void Probe(CancellationToken cancel)
    {
        lock (_lock)
        {
            if (IsDown && _probe.IsCompleted)
                _probe = Task.Run(() => ProbeAsync(cancel), cancel);
        }
    }

    /// <summary>Whether a client's question is this resolver's probe.</summary>
    public bool Recognizes(DnsQuestion question)
    {
        if (question.Name != _probedName)
            return false;
        _hasProbeReturned = true;
        return true;
    }

    private async Task ProbeAsync(CancellationToken cancel)
    {
        var name = $"{RandomNumberGenerator.GetHexString(16, lowercase: true)}.{zone}".TrimEnd('.');
        _hasProbeReturned = false;
        _probedName = name;
        var isAlive = await TryAsync(DnsQuery.For(new(name, RecordType.Hinfo), overTcp: false, withEdns: false), cancel) is not null;
        if (_hasProbeReturned && !Loops)
            _log.LogError("The resolver {Resolver} forwards to the cluster's DNS, so it is not asked: name another in dns", address);
        Loops = _hasProbeReturned;
        DnsMetrics.Loops.WithLabels($"{address}").Set(Loops ? 1 : 0);
        if (isAlive && !Loops)
            Note(hasAnswered: true);
        else
            DnsMetrics.HealthCheckFailures.WithLabels("forward", $"{address}").Inc();
        await Task.Delay(ProbePause, context.Time, cancel);
    }

    private void Note(bool hasAnswered)
    {
        if (hasAnswered)
            Volatile.Write(ref _lastAnswer, context.Time.GetTimestamp());
        IsDown = !hasAnswered || Loops;
    }

    private async Task<DnsAnswer?> TryAsync(DnsQuery query, CancellationToken cancel)
    {
        using var timeout = new CancellationTokenSource(Timeout, context.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, timeout.Token);
        var started = context.Time.GetTimestamp();
        try
        {
            var answer = DnsAnswer.Read(await ExchangeAsync(query, either.Token));
            DnsMetrics.Forwarded(address, answer.Code, context.Time.GetElapsedTime(started));
            return answer;
        }
        catch (Exception failure) when (failure is SocketException or IOException or FormatException || timeout.IsCancellationRequested)
        {
            _log.LogDebug("Resolver {Resolver} did not answer: {Message}", address, failure.Message);
            return null;
        }
    }

    // A new socket for each query has a new random port, which a forger would have to guess (RFC 5452).
    private async Task<byte[]> ExchangeAsync(DnsQuery query, CancellationToken cancel)
    {
        var type = query.OverTcp ? SocketType.Stream : SocketType.Dgram;
        using var socket = netns is null
            ? new(address.AddressFamily, type, ProtocolType.Unspecified)
            : NamespacedSocket.Open(netns, address.AddressFamily, type);
        await socket.ConnectAsync(address, cancel);
        if (query.OverTcp)
        {
            await using var stream = new NetworkStream(socket);
            await DnsWire.WriteAsync(stream, query.Message, cancel);
            var response = await DnsWire.ReadAsync(stream, cancel);
            return query.IsAnsweredBy(response) ? response : throw new IOException("the response is not for this query");
        }
        await socket.SendAsync(query.Message, cancel);
        var buffer = new byte[DnsQuery.LargestDatagram];
        while (true)
        {
            var response = buffer[..await socket.ReceiveAsync(buffer, cancel)];
            if (query.IsAnsweredBy(response))
                return response;
        }
    }
}
