using System.Net;
using System.Net.Sockets;
using Ballast.Client.Informers;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Linux;
using Ballast.ComponentBase.Supervision;
using Ballast.ComponentBase.Waiting;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.Dns;

/// <summary>DNS over UDP and TCP. Each client has a limited share, so one pod cannot use up the sockets or the memory.</summary>
internal sealed class DnsServer : IDisposable
{
    /// <summary>Not 53, which a resolver of the machine may have.</summary>
    public const int Port = 10053;

    // Queries in progress and open connections.
    public const int MostPerClient = 1024;
    public const int MostInAll = 16_384;

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(10);

    /// <summary>For the queries under way when it stops. New ones wait meanwhile, so this stays well below a resolver's timeout.</summary>
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1);

    private readonly Socket _udp;
    private readonly Socket _tcp;
    private readonly NameResolver _resolver;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly ClientShares _shares = new(MostPerClient, MostInAll);

    /// <param name="inherited">Sockets that outlive this process, and are used if they fit.</param>
    /// <exception cref="UsageException">The address is in use, or not this machine's.</exception>
    public DnsServer(IPEndPoint listen, NameResolver resolver, ComponentContext context, IReadOnlyList<int>? inherited = null)
    {
        _resolver = resolver;
        _time = context.Time;
        _log = context.Logs.CreateLogger<DnsServer>();
        try
        {
            _tcp = SocketActivation.Open(listen, SocketType.Stream, inherited ?? []);
            _udp = SocketActivation.Open(Endpoint, SocketType.Dgram, inherited ?? []);
            _tcp.NoDelay = true;
            _udp.ReceiveBufferSize = 1 << 20;
        }
        catch (SocketException failure)
        {
            _tcp?.Dispose();
            throw new UsageException($"cannot serve DNS on {listen}: {failure.Message}");
        }
    }

    public IPEndPoint Endpoint => (IPEndPoint)_tcp.LocalEndPoint!;

    private ZoneFile? SavedNames { get; init; }

    /// <summary>Call this before the informers start.</summary>
    public static DnsServer For(DnsOptions options, ServiceCatalog catalog, SharedInformerFactory informers, ComponentContext context)
    {
        var settings = new SettingsWatch(informers, context);
        var file = options.StateFile is { } path ? new ZoneFile(path, catalog, settings, context) : null;
        var zone = new ClusterZone(options, catalog, isRestored: file?.TryRestore() == true);
        var resolver = new NameResolver(zone, options, new ResolverFile(options, context).Resolvers, context)
        {
            SettingsKnown = settings.WaitAsync(),
        };
        resolver.Configure(settings.Current);
        settings.Changed += () => resolver.Configure(settings.Current);
        return new(options.Listen, resolver, context, SocketActivation.Inherited()) { SavedNames = file };
    }

    public async Task RunAsync(CancellationToken cancel)
    {
        var buffer = new byte[DnsQuery.LargestDatagram];
        using var abandon = new CancellationTokenSource();
        var abandoned = abandon.Token;
        try
        {
            await Supervisor.RunAsync(
                [
                    stop => RepeatAsync(() => ReceiveAsync(buffer, stop, abandoned), stop),
                    stop => RepeatAsync(() => AcceptAsync(stop, abandoned), stop),
                    stop => SavedNames?.RunAsync(stop) ?? Task.CompletedTask,
                ],
                cancel
            );
        }
        finally
        {
            var poll = new Poll(DrainTimeout / 50, DrainTimeout, _time);
            while (!_shares.IsIdle && await poll.NextAsync(CancellationToken.None)) { }
            await abandon.CancelAsync();
        }
    }

    public void Dispose()
    {
        _udp.Dispose();
        _tcp.Dispose();
    }

    private async Task RepeatAsync(Func<Task> takeNext, CancellationToken cancel)
    {
        await Task.Yield();
        while (!cancel.IsCancellationRequested)
        {
            try
            {
                await takeNext();
            }
            catch (SocketException failure)
            {
                _log.LogWarning("Cannot accept a DNS query: {Message}", failure.Message);
                await Task.Delay(TimeSpan.FromMilliseconds(100), _time, cancel);
            }
        }
    }

    private async Task ReceiveAsync(byte[] buffer, CancellationToken stop, CancellationToken cancel)
    {
        var received = await _udp.ReceiveFromAsync(buffer, Endpoint, stop);
        var message = buffer[..received.ReceivedBytes];
        var client = ((IPEndPoint)received.RemoteEndPoint).Address;
        _ = TryServe(client, async () =>
        {
            if (await _resolver.RespondAsync(message, new(client, OverTcp: false), cancel) is { } response)
                await _udp.SendToAsync(response, received.RemoteEndPoint, cancel);
        });
    }

    private async Task AcceptAsync(CancellationToken stop, CancellationToken cancel)
    {
        var connection = await _tcp.AcceptAsync(stop);
        var client = ((IPEndPoint)connection.RemoteEndPoint!).Address;
        if (TryServe(client, () => ConverseAsync(connection, client, stop, cancel)) is null)
            connection.Dispose();
    }

    /// <summary>Each query is answered as soon as it can be, not in its turn (RFC 7766, section 6.2.1.1).</summary>
    private async Task ConverseAsync(Socket connection, IPAddress client, CancellationToken stop, CancellationToken cancel)
    {
        await using var stream = new NetworkStream(connection, ownsSocket: true);
        using var idle = new CancellationTokenSource(IdleTimeout, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, idle.Token);
        using var reading = CancellationTokenSource.CreateLinkedTokenSource(stop, either.Token);
        using var writing = new SemaphoreSlim(1);
        List<Task> unanswered = [];
        try
        {
            for (var isFirst = true; ; isFirst = false)
            {
                // A client sends its first query as soon as it has connected.
                var message = await DnsWire.ReadAsync(stream, isFirst ? either.Token : reading.Token);
                idle.CancelAfter(IdleTimeout);
                unanswered.RemoveAll(task => task.IsCompleted);
                if (TryServe(client, () => AnswerAsync(message)) is { } answering)
                    unanswered.Add(answering);
                else
                    await AnswerAsync(message);
            }
        }
        finally
        {
            // The client may have closed only its own direction.
            await Task.WhenAll(unanswered);
        }

        async Task AnswerAsync(byte[] message)
        {
            if (await _resolver.RespondAsync(message, new(client, OverTcp: true), cancel) is not { } response)
            {
                await idle.CancelAsync();
                return;
            }
            await writing.WaitAsync(either.Token);
            try
            {
                await DnsWire.WriteAsync(stream, response, either.Token);
            }
            finally
            {
                writing.Release();
            }
        }
    }

    /// <summary>Starts the work in the background. Null if the client has used up its share.</summary>
    private Task? TryServe(IPAddress client, Func<Task> work)
    {
        if (_shares.TryTake(client))
            return Task.Run(() => ServeAsync(client, work));
        DnsMetrics.Dropped.Inc();
        return null;
    }

    private async Task ServeAsync(IPAddress client, Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception failure)
        {
            var hungUp = failure is IOException or SocketException or OperationCanceledException or ObjectDisposedException;
            _log.Log(hungUp ? LogLevel.Debug : LogLevel.Error, failure, "The DNS exchange with {Client} ended", client);
        }
        _shares.Return(client);
    }
}
