using System.Threading.Channels;
using Ballast.ComponentBase.Commands;
using Ballast.Proxy.Kernel;
using Microsoft.Extensions.Logging;

namespace Ballast.Proxy;

/// <summary>
/// Brings the kernel up to date: at the start, on request, and once a period. Requests that arrive during a sync share the next one.
/// </summary>
/// <param name="what">For the log: "Service rules".</param>
/// <param name="pause">The least time from the end of one sync to the start of the next.</param>
/// <param name="period">How often to verify, and the longest wait before a failed sync is retried.</param>
internal sealed class SyncLoop(string what, TimeSpan pause, TimeSpan period, ComponentContext context)
{
    private readonly Channel<bool> _requests = Channel.CreateBounded<bool>(1);
    private readonly TimeProvider _time = context.Time;
    private readonly ILogger _log = context.Logs.CreateLogger<SyncLoop>();
    private bool _verify;
    private long _lastSuccess;

    /// <summary>The time since the last successful sync; null before the first.</summary>
    public TimeSpan? Age => Volatile.Read(ref _lastSuccess) is not 0 and var last ? _time.GetElapsedTime(last) : null;

    /// <summary>It has worked before, but not for two periods. Whether the API answers plays no part.</summary>
    public bool IsStuck => Age > period * 2;

    /// <summary>Why the last syncs have failed; null unless several have in a row.</summary>
    public string? Failure { get; private set; }

    public void Request() => _requests.Writer.TryWrite(true);

    /// <param name="sync">Receives whether the period has elapsed. A <see cref="KernelException"/> is logged, and the sync retried.</param>
    /// <param name="cancel">Ends the loop.</param>
    public async Task RunAsync(Func<bool, CancellationToken, Task> sync, CancellationToken cancel)
    {
        await using var timer = _time.CreateTimer(_ => RequestVerification(), null, period, period);
        Request();
        var failures = 0;
        while (await _requests.Reader.ReadAsync(cancel))
        {
            try
            {
                await sync(Interlocked.Exchange(ref _verify, false), cancel);
                Volatile.Write(ref _lastSuccess, _time.GetTimestamp());
                failures = 0;
                Failure = null;
                await Task.Delay(pause, _time, cancel);
            }
            catch (KernelException failure)
            {
                _log.LogError("Syncing {What} failed, trying again: {Message}", what, failure.Message);
                if (failures >= 2)
                    Failure = $"the {what} cannot be written: {failure.Message}";
                await Task.Delay(TimeSpan.FromSeconds(Math.Min(failures++, period.TotalSeconds)), _time, cancel);
                Request();
            }
        }
    }

    private void RequestVerification()
    {
        Volatile.Write(ref _verify, true);
        Request();
    }
}
