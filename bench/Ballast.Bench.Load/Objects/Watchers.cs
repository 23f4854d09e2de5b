using Ballast.Bench.Load.Api;

namespace Ballast.Bench.Load.Objects;

/// <summary>Clients that watch a collection and throw the events away.</summary>
internal sealed class Watchers : IAsyncDisposable
{
    private readonly CancellationTokenSource _end = new();
    private readonly Task _reading;

    public Watchers(ApiTarget target, string collection, ObjectKind kind) =>
        _reading = Task.WhenAll(Enumerable.Range(0, kind.Watchers).Select(_ => ReadAsync(target, collection, kind.MediaType)));

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _reading;
        _end.Dispose();
    }

    private async Task ReadAsync(ApiTarget target, string collection, string mediaType)
    {
        using var api = target.Connect();
        try
        {
            // Servers cut off a watcher that lags.
            while (true)
            {
                var version = (await api.GetObjectAsync($"{collection}?limit=1", _end.Token))["metadata"]!["resourceVersion"];
                await using var events = await api.OpenAsync($"{collection}?watch=true&resourceVersion={version}", mediaType, _end.Token);
                await events.CopyToAsync(Stream.Null, _end.Token);
            }
        }
        catch (Exception closing) when (_end.IsCancellationRequested && closing is OperationCanceledException or IOException)
        {
            // measured
        }
    }
}
