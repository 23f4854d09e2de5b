using System.Collections.Concurrent;
using Ballast.Kubelet.Plugins;
using Ballast.Kubelet.Volumes;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Ballast.Kubelet.Tests.Plugins;

public sealed class PluginWatcherTests
{
    [Fact]
    public async Task A_plugin_that_fails_is_asked_again_soon_and_then_ever_less_often()
    {
        using var folder = new TempFolder();
        var (time, cancel) = (new FakeTimeProvider(), TestContext.Current.CancellationToken);
        var asked = new ConcurrentQueue<double>();
        await using var plugin = GrpcSocket.Serve(folder["plugin.sock"], (_, _) =>
        {
            asked.Enqueue((time.GetUtcNow() - time.Start).TotalSeconds);
            throw new RpcException(new(StatusCode.Unavailable, "not yet"));
        });
        await plugin.StartAsync(cancel);
        var watcher = new PluginWatcher(folder.Path, HostPaths.OfMachine, [], time, NullLogger.Instance);

        for (var second = 0; second < 400; second++)
        {
            await watcher.ScanAsync(new(folder.Path), cancel);
            time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal([0, 1, 2, 4, 8, 16, 32, 64, 128, 248, 368], asked);
    }
}
