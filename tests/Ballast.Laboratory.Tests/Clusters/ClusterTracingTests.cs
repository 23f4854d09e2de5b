using Ballast.Laboratory.Clusters;

namespace Ballast.Laboratory.Tests.Clusters;

public sealed class ClusterTracingTests
{
    [Fact]
    public void Nothing_is_written_before_the_spec_and_a_later_up_writes_what_is_missing()
    {
        using var folder = new TemporaryFolder();
        var directory = new ClusterDirectory(folder.Path, "one");

        var spec = ClusterTracing.Enable(ClusterSpec.Create(new ClusterOptions { Name = "one" }, 20), directory);
        Assert.Empty(Directory.GetFiles(folder.Path, "*", SearchOption.AllDirectories));

        directory.Save(spec);
        ClusterTracing.EnsureFile(directory.Load(), directory);
        Assert.Contains($"endpoint: {spec.TracingEndpoint}", File.ReadAllLines(Path.Combine(directory.Path, "tracing.yaml")));
    }
}
