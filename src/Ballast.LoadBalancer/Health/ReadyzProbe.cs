using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Ballast.ComponentBase.Health;
using Ballast.LoadBalancer.Backends;
using Ballast.LoadBalancer.Proxy;

namespace Ballast.LoadBalancer.Health;

/// <summary><c>GET /readyz</c> over TLS, the server's certificate checked against the cluster's CA.</summary>
internal sealed class ReadyzProbe : IHealthProbe, IDisposable
{
    private static readonly TimeSpan Lately = TimeSpan.FromSeconds(10);

    private readonly ClusterTrust _trust;
    private readonly TimeProvider _time;
    private readonly HttpClient _http;
    private readonly HttpClient _anonymous;
    private readonly ConcurrentDictionary<BackendAddress, long> _accepted = []; // when each last accepted our credentials
    private readonly ConcurrentDictionary<BackendAddress, string> _authorities = []; // each server's key in _sockets
    private readonly ConcurrentDictionary<string, Socket[]> _sockets = []; // by HOST:PORT, the newest first

    // Connections are kept to spare the servers handshakes, but not for ever: accepting is checked too. Each balancer has its own
    // lifetime, or those that connected together after a restart would stay together.
    private readonly TimeSpan _lifetime = TimeSpan.FromMinutes(10) * (1 + Random.Shared.NextDouble());

    public ReadyzProbe(ClusterTrust trust, TimeProvider time)
    {
        _trust = trust;
        _time = time;
        _anonymous = new(trust.CreateHandler(_lifetime, isAnonymous: true)) { Timeout = Timeout.InfiniteTimeSpan };
        _http = new(trust.CreateHandler(_lifetime, ConnectAsync))
        {
            Timeout = Timeout.InfiniteTimeSpan,
            // Upstream closes an anonymous client's HTTP/2 connection after every request.
            DefaultRequestVersion = trust.HasClientCertificate ? HttpVersion.Version20 : HttpVersion.Version11,
        };
    }

    public HistoryGuard? History { get; init; }

    /// <summary>For other requests to a server. With HTTP/2 they share the connection of its checks.</summary>
    public HttpClient Http => _http;

    public bool SharesConnection => _http.DefaultRequestVersion == HttpVersion.Version20;

    public TcpInfo? TcpInfoOf(BackendAddress address)
    {
        // This is asked up to ten times a second, so the address is parsed only once.
        var authority = _authorities.GetOrAdd(address, static known => new Uri($"https://{known}").Authority);
        foreach (var socket in _sockets.GetValueOrDefault(authority) ?? [])
        {
            if (TcpInfo.Of(socket) is { } open)
                return open;
        }
        return null;
    }

    public async ValueTask<string?> ProbeAsync(BackendAddress address, CancellationToken cancel)
    {
        var askedAt = _time.GetTimestamp();
        using var response = await _http.GetAsync(new Uri($"https://{address}/readyz"), cancel).ConfigureAwait(false);
        if (History?.Admits(address, StoreRevision.In(response), response.IsSuccessStatusCode, askedAt) == false)
            return HistoryGuard.Reverted;
        if (response.StatusCode != HttpStatusCode.Unauthorized)
            _accepted[address] = _time.GetTimestamp();
        else if (!IsAloneInRefusing(address))
            return await ProbeAnonymouslyAsync(address, cancel).ConfigureAwait(false);
        return await FailureInAsync(response, cancel).ConfigureAwait(false);
    }

    /// <summary>
    /// Whether other servers accept the credentials that this one refuses. Then its CA or its clock is wrong, and it refuses our clients
    /// too. Otherwise our credentials are at fault.
    /// </summary>
    private bool IsAloneInRefusing(BackendAddress address)
    {
        _accepted.TryRemove(address, out _);
        return !_trust.HasExpired && _accepted.Any(other => _time.GetElapsedTime(other.Value) < Lately);
    }

    /// <summary>Of a server that admits no anonymous request, we only learn that it answers.</summary>
    private async Task<string?> ProbeAnonymouslyAsync(BackendAddress address, CancellationToken cancel)
    {
        using var response = await _anonymous.GetAsync(new Uri($"https://{address}/readyz"), cancel).ConfigureAwait(false);
        if (response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden)
            return null;
        return await FailureInAsync(response, cancel).ConfigureAwait(false);
    }

    private static async ValueTask<string?> FailureInAsync(HttpResponseMessage response, CancellationToken cancel)
    {
        if (response.StatusCode == HttpStatusCode.OK)
            return null;
        var checks = await response.Content.ReadAsByteArrayAsync(cancel).ConfigureAwait(false);
        if (checks.AsSpan().IndexOf("[-]shutdown failed"u8) >= 0)
            return IHealthProbe.ShuttingDown;
        if (checks.AsSpan().IndexOf("[-]etcd"u8) >= 0)
            return IHealthProbe.WithoutEtcd;
        return $"/readyz answers {(int)response.StatusCode}";
    }

    /// <remarks>It ends with its connection's lifetime, so that the next handshake is made in calm, and not by an urgent check.</remarks>
    public async Task ListenAsync(BackendAddress address, TimeSpan period, Action<byte> heartbeat, CancellationToken cancel)
    {
        if (!_trust.HasClientCertificate)
            return;
        using var expiry = new CancellationTokenSource(_lifetime, _time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(cancel, expiry.Token);
        var uri = new Uri($"https://{address}/readyz?{HeartbeatApi.Parameter}={(long)period.TotalMilliseconds}ms");
        using var response = await _http.GetAsync(uri, HttpCompletionOption.ResponseHeadersRead, both.Token).ConfigureAwait(false);
        if (response.EnsureSuccessStatusCode().Content.Headers.ContentType?.MediaType != HeartbeatApi.MediaType)
            return;
        await using var body = await response.Content.ReadAsStreamAsync(both.Token).ConfigureAwait(false);
        var buffer = new byte[256];
        while (true)
        {
            var read = await body.ReadAsync(buffer, both.Token).ConfigureAwait(false);
            if (read == 0)
                return;
            _accepted[address] = _time.GetTimestamp();
            heartbeat(buffer[read - 1]); // Heartbeats that have piled up count as one.
        }
    }

    public async Task PingAsync(BackendAddress address, CancellationToken cancel) =>
        (await _http.GetAsync(new Uri($"https://{address}/livez"), cancel).ConfigureAwait(false)).Dispose();

    public async Task ReportEjectionAsync(BackendAddress address, CancellationToken cancel)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"https://{address}/goaway?ejected=true")
        {
            Version = _http.DefaultRequestVersion,
            Headers = { Authorization = _trust.Token is { } token ? new("Bearer", token) : null },
        };
        using var response = await _http.SendAsync(request, cancel).ConfigureAwait(false);
        response.EnsureSuccessStatusCode();
    }

    /// <summary>Whether the server's host accepts a new connection for it. Null if that cannot be determined.</summary>
    public async Task<bool?> AcceptsAsync(BackendAddress address, CancellationToken cancel) =>
        IPAddress.TryParse(address.Host, out var host) ? await TcpProbe.AcceptsAsync(new(host, address.Port), _time, cancel) : null;

    public void Dispose()
    {
        _http.Dispose();
        _anonymous.Dispose();
    }

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancel)
    {
        var stream = (NetworkStream)await ClusterTrust.KeepAlive.ConnectAsync(context, cancel);
        var socket = stream.Socket;
        var seconds = (int)IHealthProbe.KeepAliveInterval.TotalSeconds;
        socket.KeepAlive(idleSeconds: seconds, intervalSeconds: seconds, probes: 10);
        _sockets.AddOrUpdate(context.InitialRequestMessage.RequestUri!.Authority, [socket], (_, older) =>
            [socket, .. older.Where(open => open.Connected)]
        );
        return stream;
    }
}
