using Ballast.Kubelet.Runtimes.Cri;
using Ballast.Testing;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.Kubelet.Tests.Cri;

public sealed class RelistTimerTests
{
    private readonly CountingTime _time = new();
    private readonly RelistTimer _timer;

    public RelistTimerTests() => _timer = new(_time);

    [Fact]
    public async Task Without_news_it_slows_down_to_the_longest_pause()
    {
        await CalmDownAsync();
        await WaitsAsync(RelistTimer.Calm, Wait(RelistTimer.Calm));
        await WaitsAsync(RelistTimer.Polling, Wait(RelistTimer.Polling));
    }

    [Fact]
    public async Task News_cuts_a_wait_short_and_is_looked_for_again()
    {
        await CalmDownAsync();
        var wait = Wait(RelistTimer.Calm);
        var timers = _time.Timers;
        _timer.Hurry(RelistTimer.AfterEnd);
        await Eventually.TrueAsync(() => _time.Timers > timers, "the shorter wait");
        await WaitsAsync(RelistTimer.AfterEnd, wait);
        await WaitsAsync(RelistTimer.AfterEnd * 1.5, Wait(RelistTimer.Calm));
    }

    [Fact]
    public async Task News_during_a_relist_is_not_lost_and_more_news_puts_nothing_off()
    {
        await CalmDownAsync();
        _timer.Hurry(RelistTimer.AfterEnd);
        var wait = Wait(RelistTimer.Calm);
        _time.Advance(RelistTimer.AfterEnd / 2);
        _timer.Hurry(RelistTimer.AfterEnd);
        await WaitsAsync(RelistTimer.AfterEnd / 2, wait);
    }

    private Task Wait(TimeSpan longest) => _timer.WaitAsync(longest, TestContext.Current.CancellationToken);

    private async Task CalmDownAsync()
    {
        for (var i = 0; i < 20; i++)
        {
            var wait = Wait(RelistTimer.Calm);
            _time.Advance(RelistTimer.Calm);
            await wait;
        }
    }

    private async Task WaitsAsync(TimeSpan expected, Task wait)
    {
        _time.Advance(expected - TimeSpan.FromMilliseconds(1));
        await Task.WhenAny(wait, Task.Delay(20, TestContext.Current.CancellationToken));
        Assert.False(wait.IsCompleted);
        _time.Advance(TimeSpan.FromMilliseconds(1));
        await Eventually.TrueAsync(() => wait.IsCompleted, "the end of the wait");
    }

    private sealed class CountingTime : FakeTimeProvider
    {
        private int _timers;

        public int Timers => Volatile.Read(ref _timers);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = base.CreateTimer(callback, state, dueTime, period);
            Interlocked.Increment(ref _timers);
            return timer;
        }
    }
}
