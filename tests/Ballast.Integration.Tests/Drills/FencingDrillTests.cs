using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests.Drills;

[Trait("Category", "Long")]
[Trait("Category", "Correctness")]
public sealed class FencingDrillTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_writer_moves_within_30_seconds_and_never_runs_twice()
    {
        await using var cluster = await UpAsync(TestCluster.Program);

        var drill = await cluster.BallastAsync(TimeSpan.FromMinutes(10), "drill", "writer-frozen", "writer-mute");

        output.WriteLine(drill.Output + drill.Error);
        Assert.Contains("2 passed, 0 failed, 0 skipped", drill.Output, StringComparison.Ordinal);
    }

    /// <summary>The smallest cluster that can fence.</summary>
    internal static async Task<TestCluster> UpAsync(string program)
    {
        var file = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(file, "controlPlanes: 1\nworkers: 2\nfencing: true\n");
            return await TestCluster.UpWithAsync(program, "-f", file, "--network", "namespaces", "--runtime", "containerd");
        }
        finally
        {
            File.Delete(file);
        }
    }
}
