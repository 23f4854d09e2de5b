using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using System.Net;
using Ballast.ApiMachinery.Objects;
using Ballast.ApiServer.Handlers;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;

namespace Ballast.ApiServer.Server;

/// <summary>
/// <c>POST /goaway</c>: the other connections from the caller's address are ended as at a shutdown. They get GOAWAY, their watches end,
/// and their requests finish. A load balancer asks for it before it stops: it passes TLS through, so it cannot tell its clients itself.
/// </summary>
internal sealed class ClientConnections(ServerLifecycle lifecycle, TimeProvider time)
{
    public const string Path = "/goaway";
    public const int MaxStreams = 250;

    // Whoever asks through a load balancer has that one's address. It must not be able to keep all its clients reconnecting.
    private static readonly TimeSpan LongestDeparture = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan BetweenDepartures = TimeSpan.FromSeconds(10);

    // A round trip, and a busy client's turn on a processor. A load balancer that departs waits for it, so it is not Go's second.
    private static readonly TimeSpan LongestLinger = TimeSpan.FromMilliseconds(250);

    // For a client of HTTP/1.1 to send its next request. Those that the balancer holds back try again after a second.
    private static readonly TimeSpan Notice = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<Connection, IPAddress?> _open = new();
    private readonly ConcurrentDictionary<IPAddress, long> _departures = new();

    /// <summary>Notes that a request uses its connection.</summary>
    /// <returns>Fires when the connection's watches have to end; null if it is not tracked.</returns>
    public static CancellationToken? Use(HttpContext http)
    {
        var connection = http.Features.Get<Connection>();
        if (connection is { IsLeaving: true })
            AnnounceClose(http);
        return connection?.Use(HttpProtocol.IsHttp2(http.Request.Protocol));
    }

    /// <summary>HTTP/1.1 has no GOAWAY. Closing an idle connection may cross its client's next request, which then fails.</summary>
    public static void AnnounceClose(HttpContext http)
    {
        if (HttpProtocol.IsHttp11(http.Request.Protocol) && http.Request.Headers.Upgrade.Count == 0)
            http.Response.Headers.Connection = "close";
    }

    /// <summary>The request is the last of its connection.</summary>
    public static void SendAway(HttpContext http) => http.Features.Get<Connection>()?.SendAway();

    /// <summary>Without credentials, nobody may open and reset HTTP/2 streams without end (CVE-2023-44487).</summary>
    public static void LimitUnauthenticated(HttpContext http) => http.Features.Get<Connection>()?.LimitUnauthenticated();

    public void SendAllAway()
    {
        foreach (var connection in _open.Keys)
            connection.SendAway();
    }

    /// <summary>Those of informers, which stay for as long as their client runs, and resume elsewhere without a list.</summary>
    public IReadOnlyList<IMovableConnection> Movable() => [.. _open.Keys.Where(connection => connection.IsMovable)];

    public async Task TrackAsync(ConnectionContext context, ConnectionDelegate next)
    {
        var connection = new Connection(context, context.Features.Get<IConnectionLifetimeNotificationFeature>());
        context.Features.Set(connection);
        context.Features.Set<IWatchedConnection>(connection);
        await using var draining = lifecycle.Draining.UnsafeRegister(_ => connection.EndWatches(), null);
        _open[connection] = (context.RemoteEndPoint as IPEndPoint)?.Address;
        try
        {
            await next(context);
            if (connection.IsHttp2)
                await LingerAsync(context.Transport.Input);
        }
        finally
        {
            _open.TryRemove(connection, out _);
        }
    }

    public Task ServeAsync(ApiRequest request, Isolation isolation)
    {
        if (!HttpMethods.IsPost(request.Http.Request.Method))
            throw StatusException.MethodNotAllowed();
        if (request.Http.Request.Query["ejected"] == "true")
            return Answer.TextAsync(request, StatusCodes.Status200OK, isolation.Ejected(request.User.Name) ? "isolated" : "etcd answers");
        var own = request.Http.Features.Get<Connection>();
        var caller = request.Http.Connection.RemoteIpAddress!;
        if (!MayDepart(caller))
            throw StatusException.TooManyRequests($"the clients at {caller} have just been sent away", (int)BetweenDepartures.TotalSeconds);
        foreach (var (connection, address) in _open)
        {
            if (connection != own && caller.Equals(address))
                _ = connection.SendAwayWithNoticeAsync(time);
        }
        return Answer.TextAsync(request, StatusCodes.Status200OK, "ok");
    }

    /// <summary>
    /// Leaves it to the client to close. Kestrel would close right after its last GOAWAY, and a write that crosses it would then fail
    /// before its client has read that it may repeat it.
    /// </summary>
    private async Task LingerAsync(PipeReader input)
    {
        using var limit = new CancellationTokenSource(LongestLinger, time);
        await input.CopyToAsync(Stream.Null, limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // It ends either way.
    }

    private bool MayDepart(IPAddress caller)
    {
        foreach (var old in _departures.Where(departure => time.GetElapsedTime(departure.Value) >= BetweenDepartures))
            _departures.TryRemove(old);
        return time.GetElapsedTime(_departures.GetOrAdd(caller, time.GetTimestamp())) < LongestDeparture;
    }

    [SuppressMessage("Design", "CA1001", Justification = "The source has no timer and no parent: nothing is held.")]
    private sealed class Connection(ConnectionContext context, IConnectionLifetimeNotificationFeature? lifetime)
        : IMovableConnection,
            IWatchedConnection
    {
        private readonly CancellationTokenSource _draining = new();
        private volatile bool _isUsed;
        private volatile bool _hasWatched;
        private volatile bool _mightRelist;
        private volatile bool _isLeaving;
        private int _unauthenticated;

        public bool IsHttp2 { get; private set; }

        public bool IsLeaving => _isLeaving;

        public bool IsMovable => IsHttp2 && _hasWatched && !_mightRelist && !_draining.IsCancellationRequested;

        public void Watches(bool withBookmarks)
        {
            if (!withBookmarks)
                _mightRelist = true;
            _hasWatched = true;
        }

        public CancellationToken Use(bool isHttp2)
        {
            IsHttp2 = isHttp2;
            _isUsed = true;
            return _draining.Token;
        }

        /// <summary>Spares a connection that has had no request yet: clients do not repeat the first one if it is closed.</summary>
        public void SendAway()
        {
            if (!_isUsed)
                return;
            lifetime?.RequestClose();
            EndWatches();
        }

        /// <summary>A busy client of HTTP/1.1 leaves by itself meanwhile: see <see cref="AnnounceClose"/>.</summary>
        public async Task SendAwayWithNoticeAsync(TimeProvider time)
        {
            _isLeaving = true;
            if (_isUsed && !IsHttp2)
                await Task.Delay(Notice, time);
            SendAway();
        }

        /// <summary>Kestrel goes on serving a client that ignores GOAWAY. One that obeys it may have all its streams under way.</summary>
        public void LimitUnauthenticated()
        {
            if (!IsHttp2)
                return;
            lifetime?.RequestClose();
            if (Interlocked.Increment(ref _unauthenticated) > 2 * MaxStreams)
                context.Abort();
        }

        public void EndWatches() => _ = _draining.CancelAsync();
    }
}
