using System.Threading.Channels;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Ballast.Testing;

/// <summary>For a loop that has one timer at a time. A test that moves it only while the loop sleeps cannot outrun its work.</summary>
public sealed class SteppedClock(DateTimeOffset start) : FakeTimeProvider(start)
{
    private readonly Channel<DateTimeOffset> _due = Channel.CreateUnbounded<DateTimeOffset>();
    private DateTimeOffset _next;

    /// <summary>Waits until the loop sleeps.</summary>
    /// <returns>For how much longer it will.</returns>
    public async Task<TimeSpan> AsleepAsync()
    {
        while (_next <= GetUtcNow())
            _next = await _due.Reader.ReadAsync().AsTask().WaitAsync(Patience.Seconds(20), TestContext.Current.CancellationToken);
        return _next - GetUtcNow();
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = base.CreateTimer(callback, state, dueTime, period);
        _due.Writer.TryWrite(GetUtcNow() + dueTime);
        return timer;
    }
}
