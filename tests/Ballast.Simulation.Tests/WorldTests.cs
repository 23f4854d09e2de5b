using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests;

public sealed class WorldTests
{
    [Fact]
    public void A_seed_keeps_its_faults_whatever_else_is_drawn()
    {
        Assert.Equal(FaultsOf(otherDraws: 0), FaultsOf(otherDraws: 3));

        static List<string> FaultsOf(int otherDraws)
        {
            using var world = new World(seed: 1);
            _ = (world.AddHost("one"), world.AddHost("two"));
            var faults = new Faults(world);
            for (var i = 0; i < 10; i++)
            {
                world.Random.NextBytes(new byte[otherDraws]);
                faults.InjectAny();
            }
            return [.. world.Trace.Last];
        }
    }

    [Fact]
    public async Task What_goes_through_the_thread_pool_takes_no_time()
    {
        using var world = new World(seed: 1);
        var process = new Process(world.AddHost("host"), "test");
        var work = WorkAsync();

        await world.RunAsync(5);

        Assert.Equal(1, await work, tolerance: 0.01);

        async Task<double> WorkAsync()
        {
            using var source = new CancellationTokenSource();
            var cancelled = Task.Delay(Timeout.Infinite, source.Token);
            await process.DelayAsync(1, CancellationToken.None);
            await Task.Run(source.CancelAsync, CancellationToken.None);
            await cancelled.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.Yield();
            return world.Now;
        }
    }

    [Fact]
    public async Task A_frozen_process_gets_its_timers_late_and_a_killed_one_never()
    {
        using var world = new World(seed: 1);
        var (host, fired) = (world.AddHost("host"), new List<(string, double)>());
        Process[] processes = [new(host, "frozen") { FrozenUntil = 3 }, new(host, "killed")];
        foreach (var process in processes)
            process.CreateTimer(_ => fired.Add((process.Service, Math.Round(world.Now, 1))), null, TimeSpan.FromSeconds(1), TimeSpan.Zero);
        processes[1].End(downtime: 10);

        await world.RunAsync(5);

        Assert.Equal([("frozen", 3)], fired);
    }

    [Fact]
    public async Task A_call_from_another_thread_fails_the_run()
    {
        using var world = new World(seed: 1);
        var other = new Thread(() => world.ReadClock());
        other.Start();
        other.Join();

        var violation = await Assert.ThrowsAsync<ViolationException>(() => world.RunAsync(1));

        Assert.StartsWith("a call from another thread", violation.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_seed_decides_the_shared_random_numbers()
    {
        Assert.Equal(FirstOf(seed: 1), FirstOf(seed: 1));
        Assert.NotEqual(FirstOf(seed: 1), FirstOf(seed: 2));

        static long FirstOf(int seed)
        {
            using var world = new World(seed);
            return Random.Shared.NextInt64();
        }
    }
}
