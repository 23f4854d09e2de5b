using System.Diagnostics;

namespace Ballast.ApiServer.Registry;

/// <summary>How long a request has waited for webhooks and for seats. The server's latency SLI leaves that out.</summary>
public sealed class ExternalWaits
{
    private long _ticks;

    public TimeSpan Total => new(Interlocked.Read(ref _ticks));

    public void Add(TimeSpan wait) => Interlocked.Add(ref _ticks, wait.Ticks);

    /// <summary>Waits for a webhook's answer. Other large objects are processed meanwhile.</summary>
    public static Task<T> WaitAsync<T>(ResourceRequest request, Task<T> answer, CancellationToken cancel)
    {
        answer = request.Waits?.MeasureAsync(answer) ?? answer;
        return request.Permit?.ReleaseUntilAsync(answer, cancel) ?? answer;
    }

    private async Task<T> MeasureAsync<T>(Task<T> answer)
    {
        var started = Stopwatch.GetTimestamp();
        try
        {
            return await answer;
        }
        finally
        {
            Add(Stopwatch.GetElapsedTime(started));
        }
    }
}
