using System.Net;
using System.Text.Json;
using Ballast.ApiMachinery.Serialization;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Http;
using Ballast.ComponentBase.Waiting;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.ApiServers;

/// <summary>What the node's load balancer thinks of the API servers.</summary>
/// <param name="Avoided">They get no new connections.</param>
/// <param name="Ejected">Those of them that also lose the connections that they have.</param>
/// <param name="Ready">Those on the cluster's list that pass their checks.</param>
internal sealed record Verdicts(IReadOnlySet<IPEndPoint> Avoided, IReadOnlySet<IPEndPoint> Ejected, IReadOnlySet<IPEndPoint> Ready)
{
    public static Verdicts None { get; } = new(new HashSet<IPEndPoint>(), new HashSet<IPEndPoint>(), new HashSet<IPEndPoint>());
}

/// <summary>Follows the node's load balancer. While that is away there are no verdicts, and the Service has all its endpoints.</summary>
internal sealed class BalancerWatch(ComponentContext context)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly ILogger _log = context.Logs.CreateLogger<BalancerWatch>();
    private volatile Verdicts _current = Verdicts.None;
    private bool _hasWarned;

    public Verdicts Current => _current;

    public event Action? Changed;

    /// <param name="status">The balancer's <c>--status-bind-address</c>.</param>
    public async Task RunAsync(IPEndPoint status, CancellationToken cancel)
    {
        using var http = new HttpTransport().CreateClient(Timeout.InfiniteTimeSpan);
        while (true)
        {
            try
            {
                await FollowAsync(http, status, cancel);
            }
            catch (Exception failure) when (failure is HttpRequestException or IOException or JsonException)
            {
                if (!_hasWarned)
                    _log.LogWarning(
                        "Pods may stay with a failed API server: the load balancer at {Address}: {Error}",
                        status,
                        failure.Message
                    );
                _hasWarned = true;
            }
            Take([]);
            await Ticker.NextAsync(Pause, context.Time, cancel);
        }
    }

    private async Task FollowAsync(HttpClient http, IPEndPoint status, CancellationToken cancel)
    {
        using var lines = new StreamReader(await http.GetStreamAsync(new Uri($"http://{status}/watch"), cancel));
        while (await lines.ReadLineAsync(cancel) is { } line)
        {
            Take(JsonCodec.Web.Deserialize<Status>(line)?.Backends ?? []);
            if (_hasWarned)
                _log.LogInformation("Following the load balancer at {Address}", status);
            _hasWarned = false;
        }
    }

    /// <summary>As the balancer ranks them: without a quorum no server is ready, and each is better than one that is gone.</summary>
    private void Take(List<Backend> backends)
    {
        var isAnyReady = backends.Exists(IsReady);
        var next = new Verdicts(
            Where(b => b.Ejected || (isAnyReady && b.State is "NotReady" or "Down")),
            Where(b => b.Ejected),
            Where(IsReady)
        );
        if (next.Avoided.SetEquals(_current.Avoided) && next.Ejected.SetEquals(_current.Ejected) && next.Ready.SetEquals(_current.Ready))
            return;
        _current = next;
        Changed?.Invoke();

        static bool IsReady(Backend backend) => backend is { State: "Ready", Listed: true };

        HashSet<IPEndPoint> Where(Func<Backend, bool> which) =>
            [
                .. backends
                    .Where(which)
                    .Select(b => IPEndPoint.TryParse(b.Address ?? "", out var server) ? server : null)
                    .OfType<IPEndPoint>(),
            ];
    }

    internal sealed record Status(List<Backend>? Backends);

    internal sealed record Backend(string? Address, string? State, bool Listed, bool Ejected);
}
