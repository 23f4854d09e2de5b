using Ballast.Client.Queues;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.Client.Tests.Queues;

public sealed class RateLimitingQueueTests : IDisposable
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private readonly FakeTimeProvider _time = new();
    private readonly RateLimitingQueue<string> _queue;

    public RateLimitingQueueTests() => _queue = new("test", _time);

    public void Dispose() => _queue.Dispose();

    [Fact]
    public async Task An_item_is_in_the_queue_once()
    {
        _queue.Add("a");
        _queue.Add("b");
        _queue.Add("a");
        Assert.Equal(2, _queue.Length);
        Assert.Equal((true, "a"), await _queue.GetAsync(Cancel));
        Assert.Equal((true, "b"), await _queue.GetAsync(Cancel));
    }

    [Fact]
    public async Task A_delay_of_centuries_holds_up_no_other()
    {
        using var queue = new RateLimitingQueue<string>("centuries", TimeProvider.System); // Its timestamps count nanoseconds.
        queue.AddAfter("never", TimeSpan.FromDays(365 * 400));
        queue.AddAfter("soon", TimeSpan.FromMilliseconds(1));

        Assert.Equal((true, "soon"), await queue.GetAsync(Cancel).AsTask().WaitAsync(Testing.Patience.Seconds(10), Cancel));
        Assert.Equal(0, queue.Length);
    }

    [Fact]
    public async Task An_item_added_while_it_is_worked_on_comes_again_after_done()
    {
        _queue.Add("a");
        await _queue.GetAsync(Cancel);
        _queue.Add("a");
        _queue.Add("a");
        Assert.Equal(0, _queue.Length);
        _queue.Done("a");
        Assert.Equal(1, _queue.Length);
        await _queue.GetAsync(Cancel);
        _queue.Done("a");
        Assert.Equal(0, _queue.Length);
    }

    [Fact]
    public async Task Those_who_share_the_workers_take_turns_and_leave_some_to_the_others()
    {
        using var queue = new RateLimitingQueue<string>("shared", _time, new(item => item[..1], MostWorkers: 2));
        foreach (var item in (string[])["a1", "a2", "a3", "b1"])
            queue.Add(item);
        foreach (var item in (string[])["a1", "b1", "a2"])
            Assert.Equal((true, item), await queue.GetAsync(Cancel));
        var waiting = queue.GetAsync(Cancel).AsTask();
        Assert.False(waiting.IsCompleted); // a3 is there, and a has its two
        queue.Done("a1");
        Assert.Equal((true, "a3"), await waiting);
    }

    [Fact]
    public async Task A_waiting_worker_gets_the_item()
    {
        var waiting = _queue.GetAsync(Cancel).AsTask();
        Assert.False(waiting.IsCompleted);
        _queue.Add("a");
        Assert.Equal((true, "a"), await waiting);
    }

    [Fact]
    public async Task A_cancelled_worker_takes_nothing_with_it()
    {
        using var cancel = new CancellationTokenSource();
        var cancelled = _queue.GetAsync(cancel.Token).AsTask();
        var waiting = _queue.GetAsync(Cancel).AsTask();
        await cancel.CancelAsync();
        _queue.Add("a");
        Assert.Equal((true, "a"), await waiting);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
    }

    [Fact]
    public void Of_two_delays_the_earlier_counts()
    {
        _queue.AddAfter("a", TimeSpan.FromSeconds(10));
        _queue.AddAfter("a", TimeSpan.FromSeconds(2));
        _queue.AddAfter("a", TimeSpan.FromSeconds(5));
        _time.Advance(TimeSpan.FromMilliseconds(1999));
        Assert.Equal(0, _queue.Length);
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(1, _queue.Length);
    }

    [Fact]
    public async Task An_overtaken_delay_does_not_bring_the_item_back()
    {
        _queue.AddAfter("a", TimeSpan.FromSeconds(10));
        _queue.AddAfter("a", TimeSpan.FromSeconds(2));
        _time.Advance(TimeSpan.FromSeconds(2));
        await _queue.GetAsync(Cancel);
        _queue.Done("a");
        _time.Advance(TimeSpan.FromSeconds(20));
        Assert.Equal(0, _queue.Length);
    }

    [Fact]
    public async Task Retries_wait_twice_as_long_each_time_until_forgotten()
    {
        foreach (var expected in (int[])[5, 10, 20, 40])
        {
            _queue.AddRateLimited("a");
            _time.Advance(TimeSpan.FromMilliseconds(expected - 1));
            Assert.Equal(0, _queue.Length);
            _time.Advance(TimeSpan.FromMilliseconds(1));
            Assert.Equal(1, _queue.Length);
            await _queue.GetAsync(Cancel);
            _queue.Done("a");
        }
        Assert.Equal(4, _queue.NumRequeues("a"));
        _queue.Forget("a");
        _queue.AddRateLimited("a");
        _time.Advance(TimeSpan.FromMilliseconds(5));
        Assert.Equal(1, _queue.Length);
    }

    [Fact]
    public async Task After_shutdown_workers_get_what_is_ready_and_then_nothing()
    {
        _queue.Add("a");
        _queue.ShutDown();
        _queue.Add("b");
        Assert.Equal((true, "a"), await _queue.GetAsync(Cancel));
        Assert.False((await _queue.GetAsync(Cancel)).Found);
    }

    [Fact]
    public async Task A_cancelled_delay_adds_nothing_and_the_others_stay()
    {
        foreach (var item in (string[])["a", "b", "c"])
            _queue.AddAfter(item, TimeSpan.FromHours(1));

        _queue.CancelDelay("a");
        _queue.CancelDelay("c");
        _time.Advance(TimeSpan.FromHours(1));

        Assert.Equal(1, _queue.Length);
        Assert.Equal((true, "b"), await _queue.GetAsync(Cancel));
    }

    [Fact]
    public async Task A_delay_of_decades_stops_nothing()
    {
        _queue.AddAfter("decades", TimeSpan.FromSeconds(int.MaxValue));
        _time.Advance(TimeSpan.FromDays(100));
        Assert.Equal(0, _queue.Length);
        _queue.AddAfter("soon", TimeSpan.FromSeconds(1));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal((true, "soon"), await _queue.GetAsync(Cancel));
        _time.Advance(TimeSpan.FromSeconds(int.MaxValue));
        Assert.Equal((true, "decades"), await _queue.GetAsync(Cancel));
    }
}
