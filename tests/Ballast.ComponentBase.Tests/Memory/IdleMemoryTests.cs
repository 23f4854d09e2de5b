using Ballast.ComponentBase.Memory;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.ComponentBase.Tests.Memory;

public sealed class IdleMemoryTests
{
    private const long MiB = 1 << 20;

    private readonly FakeTimeProvider _time = new();
    private readonly FakeHeap _heap = new();
    private readonly IdleMemory _memory;

    public IdleMemoryTests() => _memory = new(_heap, _time);

    [Fact]
    public void Memory_is_given_back_once_a_load_is_over_and_not_before()
    {
        Run(minutes: 10, bytesASecond: 5 * MiB);
        Assert.Equal((0, 0), (_heap.Collections, _heap.Trims));
        Pass(0);
        Assert.Equal((1, 1), (_heap.Collections, _heap.Trims));
    }

    [Fact]
    public void A_process_that_allocates_nothing_is_left_alone()
    {
        Pass(3 * MiB);
        Run(minutes: 60, bytesASecond: 0);
        Assert.Equal(1, _heap.Collections);
    }

    [Fact]
    public void At_rest_it_takes_a_twentieth_of_a_percent()
    {
        Run(minutes: 60, bytesASecond: MiB / 4);
        Assert.InRange(_heap.Collections * _heap.Cost / TimeSpan.FromHours(1), 0.0004, 0.00052);
    }

    [Fact]
    public void Loads_that_come_and_go_cost_a_third_of_a_percent()
    {
        for (var round = 0; round < 180; round++)
        {
            Pass(100 * MiB);
            Pass(0);
        }
        Assert.InRange(_heap.Collections * _heap.Cost / TimeSpan.FromHours(1), 0.002, 0.0034);
    }

    [Fact]
    public void A_large_heap_is_never_stopped_for_it()
    {
        _heap.Size = 300 * MiB;
        Run(minutes: 60, bytesASecond: MiB / 4);
        Assert.Equal(0, _heap.Collections);
    }

    [Fact]
    public void On_an_overloaded_machine_it_waits_because_the_pause_would_look_like_a_freeze()
    {
        _heap.Slowdown = 20;
        Run(minutes: 10, bytesASecond: MiB / 4);
        Assert.Equal(0, _heap.Collections);
        _heap.Slowdown = 2;
        Pass(0);
        Assert.Equal(0, _heap.Collections); // one quiet moment may be chance
        Pass(0);
        Assert.Equal(1, _heap.Collections);
    }

    [Theory]
    [InlineData("0.20 0.18 0.12 1/80 11206\n", 1)]
    [InlineData("40.00 9.00 3.00 2/800 11206\n", 1)]
    [InlineData("0.50 0.18 0.12 30/800 11206\n", 15)]
    [InlineData("", double.PositiveInfinity)]
    public void The_slowdown_is_the_queue_for_each_processor(string loadavg, double slowdown) =>
        Assert.Equal(slowdown, ProcessHeap.SlowdownAt(loadavg, processors: 2));

    private void Run(int minutes, long bytesASecond)
    {
        for (var i = 0; i < TimeSpan.FromMinutes(minutes) / IdleMemory.Period; i++)
            Pass(bytesASecond * (long)IdleMemory.Period.TotalSeconds);
    }

    private void Pass(long allocating)
    {
        _heap.Allocated += allocating;
        _time.Advance(IdleMemory.Period);
        _memory.Look();
    }

    private sealed class FakeHeap : IHeap
    {
        public long Allocated { get; set; }

        public long Size { get; set; } = 20 * MiB;

        public double Slowdown { get; set; } = 1;

        public TimeSpan Cost { get; } = TimeSpan.FromMilliseconds(100);

        public int Collections { get; private set; }

        public int Trims { get; private set; }

        public TimeSpan Collect()
        {
            Collections++;
            return Cost;
        }

        public void TrimNative() => Trims++;
    }
}
