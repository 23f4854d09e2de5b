using Ballast.Admin.Hosts;
using Ballast.Integration.Tests.Clusters;

namespace Ballast.Integration.Tests;

/// <summary>With a copy of the program that is marked as a quick build.</summary>
public sealed class QuickBuildTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("ballast-quick-").FullName;

    private string Quick => $"{_folder}/ballast";

    public async ValueTask InitializeAsync()
    {
        (await Shell.RunAsync("cp", ["-a", $"{Path.GetDirectoryName(TestCluster.Program)}/.", _folder])).MustSucceed();
        await File.WriteAllTextAsync($"{_folder}/QUICK", "");
    }

    public ValueTask DisposeAsync()
    {
        Directory.Delete(_folder, recursive: true);
        return default;
    }

    [Theory]
    [InlineData("init", "--dry-run")]
    [InlineData("adopt", "--dry-run")]
    public async Task It_sets_no_machine_up(params string[] command)
    {
        var refused = await Shell.RunAsync(Quick, command);

        Assert.Contains("is not precompiled", refused.Error, StringComparison.Ordinal);
        Assert.Equal(2, refused.Code);
    }

    [Fact]
    public async Task A_drill_replaces_it_and_evicts_no_pod_for_that()
    {
        await using var cluster = await TestCluster.UpWithAsync(Quick, "--control-planes", "1", "--workers", "1");
        await cluster.KubectlAsync("run", "bare", "--image=x");
        await cluster.KubectlAsync("wait", "--for=condition=Ready", "pod/bare", "--timeout=60s");

        // With one control plane, the scenario itself is skipped.
        await cluster.BallastAsync(TimeSpan.FromMinutes(4), "drill", "control-plane-lost");

        var programs = Directory
            .GetDirectories(cluster.HostsFolder)
            .SelectMany(host => new HostProcesses(new(host)).List())
            .SelectMany(process => process.Command().Take(1));
        Assert.Equal([TestCluster.Program], programs.Where(program => Path.GetFileName(program) == "ballast").Distinct());
        await cluster.KubectlAsync("get", "pod/bare");
    }
}
