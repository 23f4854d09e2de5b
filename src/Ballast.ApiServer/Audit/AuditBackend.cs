using System.Threading.Channels;
using Ballast.ComponentBase.Commands;
using Ballast.ComponentBase.Health;
using Ballast.ComponentBase.Waiting;
using Microsoft.Extensions.Logging;

namespace Ballast.ApiServer.Audit;

/// <summary>Writes events, each one line of JSON. Calls may overlap. It throws if the events may not have been written.</summary>
internal delegate Task AuditSink(IReadOnlyList<byte[]> events, CancellationToken cancel);

/// <summary>Delivers events to a sink, at once or in batches. Every event that is lost is counted.</summary>
internal sealed class AuditBackend : IAsyncDisposable
{
    // The number of events alone bounds nothing: each can hold two objects of 3 MiB.
    private const long MaxBufferedBytes = 256 << 20;
    private static readonly TimeSpan ShutdownGrace = TimeSpan.FromSeconds(10);

    private readonly string _name;
    private readonly AuditSink _sink;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly TokenBucket _complaints;
    private readonly FailureStreak _streak;
    private readonly Channel<byte[]> _buffer;
    private readonly CancellationTokenSource _giveUp;
    private readonly Task _sending;
    private long _bufferedBytes;

    public AuditBackend(string name, AuditSink sink, AuditDelivery options, ComponentContext context)
    {
        _name = name;
        _sink = sink;
        Options = options;
        _time = context.Time;
        _log = context.Logs.CreateLogger("Audit");
        _complaints = new(perSecond: 0.1, burst: 1, _time);
        _streak = new($"write to the audit {name}", _time);
        _buffer = Channel.CreateBounded<byte[]>(options.BufferSize);
        _giveUp = new(Timeout.InfiniteTimeSpan, _time);
        _sending = SendBatchesAsync();
    }

    public AuditDelivery Options { get; }

    /// <summary>False if the event is lost. It takes no token, because a client that hangs up must not escape the audit.</summary>
    public async ValueTask<bool> ProcessAsync(byte[] json)
    {
        if (Options.Mode != AuditMode.Batch)
            return await SendAsync([json], throttle: null);
        if (Interlocked.Add(ref _bufferedBytes, json.Length) <= MaxBufferedBytes && _buffer.Writer.TryWrite(json))
            return true;
        Interlocked.Add(ref _bufferedBytes, -json.Length);
        Lost(1, "the buffer is full");
        return false;
    }

    /// <summary>Sends what is still buffered.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!_buffer.Writer.TryComplete())
            return;
        _giveUp.CancelAfter(ShutdownGrace);
        await _sending;
        _giveUp.Dispose();
    }

    private async Task SendBatchesAsync()
    {
        var throttle = Options.BatchesPerSecond > 0 ? new TokenBucket(Options.BatchesPerSecond, Options.Burst, _time) : null;
        while (await _buffer.Reader.WaitToReadAsync())
            await SendAsync(await NextBatchAsync(), throttle);
    }

    private async Task<List<byte[]>> NextBatchAsync()
    {
        using var waited = new CancellationTokenSource(Options.MaxWait, _time);
        var batch = new List<byte[]>();
        var bytes = 0L;
        try
        {
            while (batch.Count < Options.MaxBatchSize && (_buffer.Reader.Count > 0 || await _buffer.Reader.WaitToReadAsync(waited.Token)))
            {
                if (batch.Count > 0 && _buffer.Reader.TryPeek(out var next) && bytes + next.Length > Options.MaxBatchBytes)
                    break;
                batch.Add(await _buffer.Reader.ReadAsync());
                bytes += batch[^1].Length;
            }
        }
        catch (OperationCanceledException)
        {
            // The batch has waited long enough.
        }
        Interlocked.Add(ref _bufferedBytes, -bytes);
        return batch;
    }

    private async Task<bool> SendAsync(List<byte[]> events, TokenBucket? throttle)
    {
        try
        {
            if (throttle is not null)
                await throttle.TakeAsync(_giveUp.Token);
            await _sink(events, _giveUp.Token);
            _streak.End();
            return true;
        }
        catch (Exception failure)
        {
            Lost(events.Count, failure.Message);
            return false;
        }
    }

    private void Lost(int events, string why)
    {
        AuditMetrics.Errors.WithLabels(_name).Inc(events);
        _streak.Failed(why);
        if (_complaints.TryTake())
            _log.LogError("The audit {Backend} is losing events (apiserver_audit_error_total counts them): {Error}", _name, why);
    }
}
