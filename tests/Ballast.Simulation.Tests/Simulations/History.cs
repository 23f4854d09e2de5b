using System.Globalization;
using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Simulations;

/// <summary>A simulation and a seed, which together decide all that happens. As text: <c>election/42</c>.</summary>
internal sealed record History(string Simulation, int Seed)
{
    private static readonly OrderedDictionary<string, Func<World, bool, Simulation>> Simulations = new()
    {
        ["address"] = (world, isSabotaged) => new AddressSimulation(world, isSabotaged),
        ["election"] = (world, isSabotaged) => new ElectionSimulation(world, isSabotaged),
        ["api"] = (world, isSabotaged) => new ApiSimulation(world, isSabotaged),
        ["nodes"] = (world, isSabotaged) => new NodesSimulation(world, isSabotaged),
        ["cluster"] = (world, isSabotaged) => new ClusterSimulation(world, isSabotaged),
    };

    public static IReadOnlyList<string> Names => Simulations.Keys;

    public bool IsSabotaged { get; init; }

    /// <exception cref="FormatException">It is not of that form.</exception>
    public static History Parse(string text) =>
        text.Split('/') is [var name, var number]
        && Names.Contains(name)
        && int.TryParse(number, CultureInfo.InvariantCulture, out var seed)
            ? new(name, seed)
            : throw new FormatException($"\"{text}\" is not SIMULATION/SEED, with one of {string.Join(", ", Names)}");

    /// <param name="slowest">Gets the times of its failovers.</param>
    /// <param name="log">Gets its whole trace.</param>
    public async Task<Outcome> PlayAsync(SortedDictionary<string, (double Took, double Limit)>? slowest = null, TextWriter? log = null)
    {
        // NTP allows a clock a twentieth of that.
        using var world = new World(Seed, log) { Drift = 0.01 };
        var simulation = Simulations[Simulation](world, IsSabotaged);
        simulation.Slowest = slowest ?? [];
        try
        {
            await simulation.PlayAsync();
            return new(world.Now, world.Trace.Digest, null, "");
        }
        catch (ViolationException violation)
        {
            var report = $"""
                {this}, after {world.Now:0.000} s: {violation.Message}
                To replay it: REPLAY={this} ./ballast test ReplayTests
                {string.Join('\n', world.Trace.Last)}
                """;
            return new(world.Now, world.Trace.Digest, violation.Message, report);
        }
    }

    public override string ToString() => $"{Simulation}/{Seed}";
}

/// <param name="Seconds">Of simulated time.</param>
/// <param name="Violation">Null if every check has passed.</param>
internal sealed record Outcome(double Seconds, ulong Digest, string? Violation, string Report)
{
    public void AssertPassed() => Assert.True(Violation is null, Report);
}
