using System.Diagnostics;
using Ballast.Simulation.Tests.Simulations;
using Ballast.Testing;

namespace Ballast.Simulation.Tests;

/// <summary>Eight simulated days, with new seeds in every run. The cluster gets most, because only there the mechanisms meet.</summary>
[Trait("Category", "Long")]
public sealed class MonthTests
{
    [Theory]
    [InlineData("address", 2)]
    [InlineData("election", 1)]
    [InlineData("api", 1)]
    [InlineData("nodes", 1)]
    [InlineData("cluster", 3)]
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
