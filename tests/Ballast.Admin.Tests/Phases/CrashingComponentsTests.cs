using System.Net;
using Ballast.Admin.Hosts;
using Ballast.Admin.Phases;

namespace Ballast.Admin.Tests.Phases;

public sealed class CrashingComponentsTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private Host Host => new("cp1", IPAddress.Parse("10.0.0.11"), new HostPaths(_folder.Path));

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task One_that_was_restarted_and_is_gone_is_named_with_its_error_and_its_manifest()
    {
        Started("kube-controller-manager", times: 3, "unknown flag --x");
        Started("kube-scheduler", times: 1, "starting");
        var failure = await Assert.ThrowsAsync<ClusterException>(() => CrashingComponents.RefuseAsync(Host, TimeProvider.System, Cancel));
        Assert.Equal(("kube-controller-manager keeps crashing: unknown flag --x", 1), (failure.Message, failure.ExitCode));
        Assert.Contains(Host.Paths.Manifest("kube-controller-manager"), failure.Hint, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_worker_has_none() =>
        Assert.Null(await Record.ExceptionAsync(() => CrashingComponents.RefuseAsync(Host, TimeProvider.System, Cancel)));

    private void Started(string component, int times, string output)
    {
        var manifest = Host.Paths.Manifest(component);
        Directory.CreateDirectory(Path.GetDirectoryName(manifest)!);
        File.WriteAllText(manifest, "");
        File.SetLastWriteTimeUtc(manifest, DateTime.UnixEpoch);
        var logs = Directory.CreateDirectory(Path.Combine(Host.Paths.Logs, "pods", $"kube-system_{component}-cp1_uid", component));
        for (var start = 0; start < times; start++)
            File.WriteAllText(Path.Combine(logs.FullName, $"{start}.log"), output);
    }
}
