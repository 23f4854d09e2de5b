namespace Ballast.TestClusters.Hosting;

/// <summary>A component that runs from its creation until it is disposed of.</summary>
internal sealed class Component : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _running;

    public Component(Func<CancellationToken, Task> run, Action<Exception> failed) =>
        _running = Task.Run(async () =>
        {
            try
            {
                await run(_stop.Token);
            }
            catch (Exception failure)
            {
                if (!_stop.IsCancellationRequested)
                    failed(failure);
            }
        });

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _stop.Dispose();
    }
}
