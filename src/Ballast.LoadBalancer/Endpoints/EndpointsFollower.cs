using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text.Json;
using Ballast.ComponentBase.Http;
using Ballast.LoadBalancer.Backends;
using Ballast.LoadBalancer.Balancing;
using Ballast.LoadBalancer.Health;
using Microsoft.Extensions.Logging;

namespace Ballast.LoadBalancer.Endpoints;

/// <summary>
/// Follows the EndpointSlice <c>kubernetes</c> in the namespace <c>default</c>, where every API server keeps its own address. It uses the
/// connection of a server's health checks, and leaves that server like any client when it is ejected.
/// </summary>
internal sealed class EndpointsFollower : IDisposable
{
    private const string Slices = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices?fieldSelector=metadata.name%3Dkubernetes";

    /// <summary>After a restart of all servers, their checks may be put off for 90 s, to spare them handshakes.</summary>
    private static readonly TimeSpan LongestRestart = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan BetweenLists = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan UntilChecked = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AfterRefusal = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(5);

    private readonly ClusterTrust _trust;
    private readonly HttpClient _direct;
    private readonly HttpClient _throughBalancer;
    private readonly BackendSelector _selector;
    private readonly BackendPool _pool;
    private readonly EndpointsState _state;
    private readonly TimeProvider _time;
    private readonly ILogger<EndpointsFollower> _log;

    /// <param name="direct">The client of the health checks.</param>
    /// <param name="balancer">Where this balancer listens.</param>
    public EndpointsFollower(
        ClusterTrust trust,
        HttpClient direct,
        IPEndPoint balancer,
        BackendPool pool,
        EndpointsState state,
        TimeProvider time,
        ILogger<EndpointsFollower> log
    )
    {
        _trust = trust;
        _direct = direct;
        _selector = new(pool, new LeastConnectionsPolicy());
        _pool = pool;
        _state = state;
        _time = time;
        _log = log;
        // No connection is kept: as an idle client of this balancer, it would hold up its shutdown.
        var handler = trust.CreateHandler(connectionLifetime: TimeSpan.Zero, async (_, cancel) =>
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            try
            {
                await socket.ConnectAsync(balancer, cancel);
                return new NetworkStream(socket, ownsSocket: true);
            }
            catch
            {
                socket.Dispose();
                throw;
            }
        });
        _throughBalancer = new(handler) { Timeout = Timeout.InfiniteTimeSpan };
    }

    public required HistoryGuard History { get; init; }

    public async Task RunAsync(CancellationToken cancel)
    {
        while (!cancel.IsCancellationRequested)
        {
            var pause = Pause;
            try
            {
                pause = await FollowAsync(cancel);
            }
            catch (OperationCanceledException) when (cancel.IsCancellationRequested)
            {
                return;
            }
            catch (HttpRequestException e) when (e.StatusCode == HttpStatusCode.Unauthorized)
            {
                _log.LogError(
                    "This load balancer's kubeconfig is refused, so it learns of no new API server. Get another: ballast lb kubeconfig"
                );
                pause = AfterRefusal;
            }
            catch (Exception e)
                when (e
                        is HttpRequestException
                            or IOException
                            or JsonException
                            or KeyNotFoundException
                            or InvalidOperationException
                            or OperationCanceledException
                )
            {
                _log.LogWarning("Following the API servers' list: {Error}", e.Message);
            }
            try
            {
                await Task.Delay(pause, _time, cancel);
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    /// <returns>How long to wait before the next call.</returns>
    private async Task<TimeSpan> FollowAsync(CancellationToken cancel)
    {
        var server = _selector.Next(tried: new HashSet<Backend>());
        if (server is { Health.State: BackendState.Unknown })
            return UntilChecked;
        if (server is { Health.State: not BackendState.Down })
        {
            await FollowAtAsync(server, cancel);
            return Pause;
        }
        if (_pool.Backends.Any(known => known.WasReady && known.DrainingFor < LongestRestart))
            return Pause;
        // The backends of the flag may have names that are in no certificate. Then their checks fail, but this name is accepted.
        await ListAsync(_throughBalancer, NodeLocalBalancer.ServerName, cancel);
        return BetweenLists;
    }

    private async Task FollowAtAsync(Backend server, CancellationToken cancel)
    {
        using var untilEjected = CancellationTokenSource.CreateLinkedTokenSource(cancel, server.Evicted);
        // A server without a client would not be ejected, once it is off the list.
        server.Enter();
        try
        {
            var resourceVersion = await ListAsync(_direct, $"{server}", untilEjected.Token);
            await WatchAsync($"{server}", resourceVersion, untilEjected.Token);
        }
        finally
        {
            server.Leave();
        }
    }

    private async Task<HttpResponseMessage> GetAsync(HttpClient http, string url, HttpCompletionOption until, CancellationToken cancel)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, url) { Version = http.DefaultRequestVersion };
        request.Headers.UserAgent.ParseAdd("ballast-load-balancer");
        if (_trust.Token is { } token)
            request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
        return await http.SendAsync(request, until, cancel);
    }

    private async Task<string> ListAsync(HttpClient http, string server, CancellationToken cancel)
    {
        using var deadline = new CancellationTokenSource(ListTimeout, _time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(cancel, deadline.Token);
        var askedAt = _time.GetTimestamp();
        using var response = await GetAsync(http, $"https://{server}{Slices}", HttpCompletionOption.ResponseContentRead, both.Token);
        _ = response.EnsureSuccessStatusCode();
        using var list = JsonDocument.Parse(await response.Content.ReadAsByteArrayAsync(both.Token));
        var version = list.RootElement.GetProperty("metadata").GetProperty("resourceVersion").GetString() ?? "";
        if (long.TryParse(version, CultureInfo.InvariantCulture, out var revision) && History.IsBehind(revision, askedAt))
            throw new InvalidOperationException($"the list is of revision {revision}, and etcd has been further");
        foreach (var slice in list.RootElement.GetProperty("items").EnumerateArray())
            Take(slice);
        return version;
    }

    private async Task WatchAsync(string server, string resourceVersion, CancellationToken cancel)
    {
        // Ends every few minutes by itself; a server that dies meanwhile resets the connection.
        var url = $"https://{server}{Slices}&watch=true&timeoutSeconds=300&resourceVersion={Uri.EscapeDataString(resourceVersion)}";
        using var response = await GetAsync(_direct, url, HttpCompletionOption.ResponseHeadersRead, cancel);
        _ = response.EnsureSuccessStatusCode();
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(cancel));
        while (await reader.ReadLineAsync(cancel) is { Length: > 0 } line)
        {
            using var watchEvent = JsonDocument.Parse(line);
            switch (watchEvent.RootElement.GetProperty("type").GetString())
            {
                case "ADDED" or "MODIFIED":
                    Take(watchEvent.RootElement.GetProperty("object"));
                    break;
                case "ERROR":
                    return; // too old, usually: list again
                default:
                    break; // a deleted slice is made again by the servers; the list we have is better than none
            }
        }
    }

    private void Take(JsonElement slice)
    {
        var listed = Addresses(slice);
        if (listed.Count == 0)
        {
            _log.LogWarning("The EndpointSlice default/kubernetes names no server; keeping the list as it is");
            return;
        }
        if (!_pool.Follow(listed))
            return;
        _log.LogInformation("The cluster's servers are {Servers}", string.Join(", ", listed));
        _state.Save(listed);
    }

    internal static IReadOnlyList<BackendAddress> Addresses(JsonElement slice)
    {
        var port = 6443;
        if (slice.TryGetProperty("ports", out var ports) && ports.ValueKind == JsonValueKind.Array)
            foreach (var candidate in ports.EnumerateArray())
                if (
                    candidate.TryGetProperty("port", out var number)
                    && number.TryGetInt32(out var value)
                    && (!candidate.TryGetProperty("name", out var name) || name.GetString() is "https")
                )
                    port = value;
        if (!slice.TryGetProperty("endpoints", out var endpoints) || endpoints.ValueKind != JsonValueKind.Array)
            return [];
        return
        [
            .. endpoints
                .EnumerateArray()
                .Where(IsReady)
                .SelectMany(e =>
                    e.TryGetProperty("addresses", out var a) && a.ValueKind == JsonValueKind.Array ? a.EnumerateArray() : default
                )
                .Select(a => a.GetString())
                .Where(a => IPAddress.TryParse(a, out _))
                .Select(a => new BackendAddress(a!, port))
                .Distinct(),
        ];
    }

    private static bool IsReady(JsonElement endpoint) =>
        !endpoint.TryGetProperty("conditions", out var conditions)
        || !conditions.TryGetProperty("ready", out var ready)
        || ready.ValueKind != JsonValueKind.False;

    public void Dispose() => _throughBalancer.Dispose();
}
