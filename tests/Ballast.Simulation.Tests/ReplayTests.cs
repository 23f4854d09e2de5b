using Ballast.Simulation.Tests.Simulations;

namespace Ballast.Simulation.Tests;

public sealed class ReplayTests
{
    /// <summary><c>REPLAY=SIMULATION/SEED</c> names another history. Its whole trace is left in <c>out/tests/replay.trace</c>.</summary>
    [Fact]
    public async Task A_seed_gives_the_same_trace_twice()
    {
        var named = Environment.GetEnvironmentVariable("REPLAY");
        var history = History.Parse(string.IsNullOrEmpty(named) ? "cluster/2" : named);
        await using var log = string.IsNullOrEmpty(named)
            ? TextWriter.Null
            : File.CreateText($"{AppContext.BaseDirectory}../../../../../out/tests/replay.trace");

        var (first, second) = (await history.PlayAsync(log: log), await history.PlayAsync());

        Assert.Equal((first.Digest, first.Seconds), (second.Digest, second.Seconds));
        first.AssertPassed();
    }
}
