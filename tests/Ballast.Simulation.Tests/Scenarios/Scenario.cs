using Ballast.Simulation.Tests.Worlds;

namespace Ballast.Simulation.Tests.Scenarios;

/// <summary>Tests of one given situation each, on simulated time.</summary>
public abstract class Scenario : IDisposable
{
    private protected World World { get; } = new(seed: 1);

    private protected static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        World.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected Process NewProcess() => new(World.AddHost("host"), "test");

    private protected Task PassAsync(double seconds) => World.RunAsync(seconds);

    private protected async Task UntilAsync(Func<bool> holds, double seconds = 0.1) =>
        Assert.True(await World.RunUntilAsync(holds, seconds), $"not so within {seconds} s:\n{string.Join('\n', World.Trace.Last)}");
}
