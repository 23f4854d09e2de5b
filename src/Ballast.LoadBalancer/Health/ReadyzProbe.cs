using System.Net;
using Ballast.ComponentBase.Health;
using Ballast.LoadBalancer.Backends;

namespace Ballast.LoadBalancer.Health;

/// <summary><c>GET /readyz</c> over TLS, the server's certificate checked against the cluster's CA.</summary>
internal sealed class ReadyzProbe : IHealthProbe, IDisposable
{
    private readonly ClusterTrust _trust;
    private readonly TimeProvider _time;
    private readonly HttpClient _http;

    // Connections are kept to spare the servers handshakes, but not for ever: accepting is checked too. Each balancer has its own
    // lifetime, or those that connected together after a restart would stay together.
    private readonly TimeSpan _lifetime = TimeSpan.FromMinutes(10) * (1 + Random.Shared.NextDouble());

    public ReadyzProbe(ClusterTrust trust, TimeProvider time)
    {
        (_trust, _time) = (trust, time);
        _http = new(trust.CreateHandler(_lifetime))
        {
            Timeout = Timeout.InfiniteTimeSpan,
            // With HTTP/1.1, each check that times out or overlaps another costs a handshake, and those of all balancers stall a busy
            // server. But upstream closes an anonymous client's HTTP/2 connection after every request.
            DefaultRequestVersion = trust.HasClientCertificate ? HttpVersion.Version20 : HttpVersion.Version11,
        };
    }

    public async ValueTask<string?> ProbeAsync(BackendAddress address, CancellationToken cancel)
    {
        using var response = await _http.GetAsync(new Uri($"https://{address}/readyz"), cancel).ConfigureAwait(false);
        if (response.StatusCode == HttpStatusCode.OK)
            return null;
        var checks = await response.Content.ReadAsByteArrayAsync(cancel).ConfigureAwait(false);
        return checks.AsSpan().IndexOf("[-]shutdown failed"u8) >= 0 ? IHealthProbe.ShuttingDown
            : checks.AsSpan().IndexOf("[-]etcd"u8) >= 0 ? IHealthProbe.WithoutEtcd
            : $"/readyz answers {(int)response.StatusCode}";
    }

    /// <remarks>It ends with its connection's lifetime, so that the next handshake is made in calm, and not by an urgent check.</remarks>
    public async Task<bool> ListenAsync(BackendAddress address, TimeSpan period, Action<byte> heartbeat, CancellationToken cancel)
    {
        if (!_trust.HasClientCertificate)
            return false;
        using var expiry = new CancellationTokenSource(_lifetime, _time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(cancel, expiry.Token);
        var uri = new Uri($"https://{address}/readyz?{HeartbeatApi.Parameter}={(long)period.TotalMilliseconds}ms");
        using var response = await _http.GetAsync(uri, HttpCompletionOption.ResponseHeadersRead, both.Token).ConfigureAwait(false);
        if (response.EnsureSuccessStatusCode().Content.Headers.ContentType?.MediaType != HeartbeatApi.MediaType)
            return false;
        await using var body = await response.Content.ReadAsStreamAsync(both.Token).ConfigureAwait(false);
        // Heartbeats that have piled up count as one.
        for (var buffer = new byte[256]; await body.ReadAsync(buffer, both.Token).ConfigureAwait(false) is > 0 and var read; )
            heartbeat(buffer[read - 1]);
        return true;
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

    public async Task<bool?> AcceptsAsync(BackendAddress address, CancellationToken cancel) =>
        IPAddress.TryParse(address.Host, out var host) ? await TcpProbe.AcceptsAsync(new(host, address.Port), _time, cancel) : null;

    public void Dispose() => _http.Dispose();
}
