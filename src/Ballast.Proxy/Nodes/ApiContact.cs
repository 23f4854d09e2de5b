using System.Net;
using Ballast.Client;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Waiting;
using Ballast.Proxy.Peers;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy.Nodes;

/// <summary>
/// Tells a node that has lost the API from an API that is lost to all. Only the first has rules that are going stale, so it asks other
/// nodes, and they ask the API.
/// </summary>
/// <param name="isInterrupted">Whether this node's watches are.</param>
/// <param name="read">Makes a consistent read.</param>
/// <param name="peers">The addresses of the other nodes.</param>
internal sealed class ApiContact(
    Func<bool> isInterrupted,
    Func<CancellationToken, Task> read,
    Func<IReadOnlyList<IPAddress>> peers,
    NodeProbes probes,
    ComponentContext context
)
{
    /// <summary>A watch needs fewer looks to move to another server.</summary>
    private const int LooksOfAnOutage = 4;

    private const int Confirmations = 4;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>Nodes return from an outage up to a backoff apart. The first must not testify against the last.</summary>
    private static readonly TimeSpan Recovery = TimeSpan.FromSeconds(60);

    private readonly TimeProvider _time = context.Time;
    private readonly ILogger _log = context.Logs.CreateLogger<ApiContact>();
    private readonly Lock _lock = new(); // Guards the next two.
    private (Task<bool> Works, long At)? _read;
    private long? _outageAt;
    private volatile int _confirmed;
    private int _looks;
    private int _peer = Random.Shared.Next(1 << 16);

    /// <summary>Null unless it is known to be behind the others.</summary>
    public string? Failure => _confirmed >= Confirmations ? "it cannot watch the API while other nodes can, so its rules are stale" : null;

    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            await Ticker.NextAsync(Interval, _time, cancel);
            await LookAsync(cancel);
        }
    }

    /// <summary>The answer to a peer. However many ask, the API gets one read a second.</summary>
    public Task<bool> IsSteadyAsync()
    {
        lock (_lock)
        {
            if (isInterrupted() || (_outageAt is { } outage && _time.GetElapsedTime(outage) < Recovery))
                return Task.FromResult(false);
            if (_read is not { } last || (last.Works.IsCompleted && _time.GetElapsedTime(last.At) >= Interval))
                _read = (TryReadAsync(), _time.GetTimestamp());
            return _read.Value.Works;
        }
    }

    internal async Task LookAsync(CancellationToken cancel)
    {
        (_looks, _confirmed) = isInterrupted() ? (_looks + 1, _confirmed) : (0, 0);
        if (_looks < LooksOfAnOutage)
            return;
        lock (_lock)
            _outageAt = _time.GetTimestamp();
        if (Failure is not null || peers() is not [_, ..] all)
            return;
        var isSteady = await probes.HasApi(new(all[_peer % all.Count], NodeProber.ProxyPort), cancel);
        (_confirmed, _peer) = isSteady ? (_confirmed + 1, _peer) : (0, _peer + 1);
        if (Failure is { } failure)
            _log.LogWarning("This node leaves the Services' addresses to others: {Reason}", failure);
    }

    private async Task<bool> TryReadAsync()
    {
        using var deadline = new CancellationTokenSource(2 * Interval, _time);
        try
        {
            await read(deadline.Token);
            return true;
        }
        catch (Exception e) when (e.IsApiFailure || e is OperationCanceledException)
        {
            _log.LogInformation("Another node has lost the API, and a read here has failed too: {Message}", e.ApiMessage);
            return false;
        }
    }
}
