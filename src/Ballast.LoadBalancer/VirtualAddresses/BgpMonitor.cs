using System.Net.NetworkInformation;
using Ballast.ComponentBase.Bgp;
using Ballast.ComponentBase.Waiting;
using Microsoft.Extensions.Logging;

namespace Ballast.LoadBalancer.VirtualAddresses;

/// <summary>Looks after the host's BIRD, which has no metrics or probe of its own: makes its interfaces, and reads its sessions.</summary>
internal sealed class BgpMonitor(BirdControl bird, TimeProvider time, ILogger<BgpMonitor> log)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private volatile IReadOnlyList<BgpSession> _sessions = [];
    private volatile string? _problem = "BIRD has not been asked yet";

    /// <summary>Empty while BIRD does not answer.</summary>
    public IReadOnlyList<BgpSession> Sessions => _sessions;

    /// <summary>Null while every session is established.</summary>
    public string? Problem => _problem;

    public async Task RunAsync(CancellationToken cancel)
    {
        try
        {
            for (; ; await Ticker.NextAsync(Interval, time, cancel))
            {
                var problem = await LookAsync(cancel);
                if (problem != _problem)
                    log.Log(problem is null ? LogLevel.Information : LogLevel.Warning, "BGP: {State}", problem ?? "all sessions are up");
                _problem = problem;
            }
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested) { }
    }

    private async Task<string?> LookAsync(CancellationToken cancel)
    {
        try
        {
            await BgpInterfaces.EnsureAsync(cancel);
            _sessions = await bird.SessionsAsync(cancel);
            var down = _sessions.Where(session => !session.IsEstablished).Select(session => session.Peer).ToList();
            return down.Count == 0 ? null : $"no session with {string.Join(", ", down)}";
        }
        catch (Exception failed) when (failed is IOException or NetworkInformationException)
        {
            _sessions = [];
            return failed.Message;
        }
    }
}
