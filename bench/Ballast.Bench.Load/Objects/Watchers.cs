using Ballast.Bench.Load.Api;
using Ballast.Bench.Load.Workloads;

namespace Ballast.Bench.Load.Objects;

/// <summary>Clients that watch a collection and throw the events away.</summary>
internal sealed class Watchers : IAsyncDisposable
{
    private readonly CancellationTokenSource _end = new();
    private readonly List<Task> _reading = [];

    public static async Task<Watchers> StartAsync(Bench bench, string collection, ObjectKind kind, CancellationToken cancel)
    {
        var version = (await bench.Connections[0].GetObjectAsync($"{collection}?limit=1", cancel))["metadata"]!["resourceVersion"];
        var watchers = new Watchers();
        for (var i = 0; i < kind.Watchers; i++)
            watchers._reading.Add(watchers.ReadAsync(bench.Target, $"{collection}?watch=true&resourceVersion={version}", kind.MediaType));
        return watchers;
    }

    /// <exception cref="WorkloadException">A watch ended early, so the server had less to do than it should.</exception>
    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await Task.WhenAll(_reading);
        _end.Dispose();
    }

    private async Task ReadAsync(ApiTarget target, string watch, string mediaType)
    {
        using var api = target.Connect();
        try
        {
            await using var events = await api.OpenAsync(watch, mediaType, _end.Token);
            await events.CopyToAsync(Stream.Null, _end.Token);
            throw new WorkloadException("the server ended a watch");
        }
        catch (Exception closing) when (_end.IsCancellationRequested && closing is OperationCanceledException or IOException)
        {
            // measured
        }
    }
}
