namespace Ballast.ApiServer.Server;

/// <summary>
/// A server's lifecycle state. On shutdown, readiness fails first (new clients go elsewhere, nothing else changes), then watches are asked
/// to end, then the remaining requests are aborted.
/// </summary>
public sealed class ServerLifecycle : IDisposable
{
    private readonly CancellationTokenSource _draining = new();
    private readonly CancellationTokenSource _abandoned = new();
    private readonly CancellationTokenSource _shuttingDown = new();

    public bool IsShuttingDown => _shuttingDown.IsCancellationRequested;

    /// <summary>Fires first. Requests are still served after it, so whatever they rely on must keep running.</summary>
    public CancellationToken ShuttingDown => _shuttingDown.Token;

    /// <summary>Long-running requests end when it fires.</summary>
    public CancellationToken Draining => _draining.Token;

    /// <summary>All requests end when it fires.</summary>
    public CancellationToken Abandoned => _abandoned.Token;

    public void BeginShutdown() => _shuttingDown.Cancel();

    public void Drain() => _draining.Cancel();

    public void Abandon() => _abandoned.Cancel();

    public void Dispose()
    {
        _shuttingDown.Dispose();
        _draining.Dispose();
        _abandoned.Dispose();
    }
}
