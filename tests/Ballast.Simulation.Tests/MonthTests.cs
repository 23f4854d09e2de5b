using System.Diagnostics;
using Ballast.Simulation.Tests.Simulations;
using Ballast.Testing;

namespace Ballast.Simulation.Tests;

/// <summary>Ten simulated days, with new seeds in every run. A simulation that is cheap gets more of them.</summary>
[Trait("Category", "Long")]
public sealed class MonthTests
{
    [Theory]
    [InlineData("address", 4)]
    [InlineData("election", 2)]
    [InlineData("api", 1.5)]
    [InlineData("nodes", 2)]
    [InlineData("cluster", 0.5)]
    public async Task It_is_safe_calm_and_quick_for_days(string simulation, double days)
    {
        var (first, output, watch) = (Seed.OfThisRun(), TestContext.Current.TestOutputHelper!, Stopwatch.StartNew());
        var (slowest, histories) = (new SortedDictionary<string, (double Took, double Limit)>(StringComparer.Ordinal), 0);
        for (var left = TimeSpan.FromDays(days).TotalSeconds; left > 0; histories++)
        {
            var outcome = await new History(simulation, unchecked(first + histories)).PlayAsync(slowest);
            outcome.AssertPassed();
            left -= outcome.Seconds;
        }
        output.WriteLine($"{days} days in {histories} histories took {watch.Elapsed.TotalSeconds:0} s. The slowest of each:");
        foreach (var (what, (took, limit)) in slowest)
            output.WriteLine($"{took, 6:0.0} s of {limit, 2} s  {what}");
    }
}
