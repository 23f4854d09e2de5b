using Ballast.Simulation.Tests.Simulations;

namespace Ballast.Simulation.Tests;

/// <summary>Fixed seeds, so that a failure here comes from a change, and never from luck.</summary>
public sealed class SimulationTests
{
    [Theory]
    [InlineData("address", 15)]
    [InlineData("election", 3)]
    [InlineData("api", 2)]
    [InlineData("nodes", 3)]
    public async Task It_is_safe_calm_and_quick(string simulation, int seeds)
    {
        for (var seed = 1; seed <= seeds; seed++)
            (await new History(simulation, seed).PlayAsync()).AssertPassed();
    }

    /// <summary>Each sabotage is a switch of a model, and is described there.</summary>
    [Theory]
    [InlineData("address", "no convergence: the address is on")]
    [InlineData("election", "a write of the deposed leader")]
    [InlineData("api", "is applied twice")]
    [InlineData("nodes", "the pod runs on two nodes")]
    [InlineData("cluster", "not quick: API server frozen")]
    public async Task Its_sabotage_is_caught(string simulation, string violation)
    {
        for (var seed = 3; seed < 30; seed++)
        {
            var outcome = await new History(simulation, seed) { IsSabotaged = true }.PlayAsync();
            if (outcome.Violation?.Contains(violation, StringComparison.Ordinal) == true)
                return;
        }
        Assert.Fail($"no history had \"{violation}\"");
    }
}
