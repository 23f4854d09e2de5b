using System.Text.Json.Nodes;
using Ballast.Client.Informers;
using Ballast.Proxy.Nodes;
using Ballast.Proxy.Tests.Fixtures;
using Ballast.Testing;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;

namespace Ballast.Proxy.Tests.Nodes;

public sealed class CniFileTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("ballast-cni-");
    private readonly TestApi _api = new();

    private string Link => Path.Combine(_root.FullName, "net.d/99-ballast.conflist");

    [Fact]
    public async Task The_runtime_gets_the_ranges_of_the_node_once_the_rules_are_in_place_and_loses_them_at_a_reboot()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        await _api.PutAsync<V1Node>("node", "spec: {podCIDRs: [10.244.1.0/24, 'fd01:1::/64']}", ns: null);
        var informers = new SharedInformerFactory(_api.Client, TimeProvider.System, NullLoggerFactory.Instance);
        var nodes = new ClusterNodes(informers, "node");
        var (state, asked, isReady) = (Path.Combine(_root.FullName, "run"), 0, false);
        var file = new CniFile(
            new(Path.GetDirectoryName(Link)!, state),
            nodes,
            () => Interlocked.Increment(ref asked) > 0 && Volatile.Read(ref isReady),
            new(NullLoggerFactory.Instance, TimeProvider.System)
        );
        informers.Start(stop.Token);
        await nodes.WaitForSyncAsync(stop.Token);
        var running = file.RunAsync(stop.Token);

        await Eventually.TrueAsync(() => asked > 2);
        Assert.Empty(_root.GetFileSystemInfos());
        Volatile.Write(ref isReady, true);
        await Eventually.TrueAsync(() => Ipam("ranges") == """[[{"subnet":"10.244.1.0/24"}],[{"subnet":"fd01:1::/64"}]]""");
        Assert.Equal("""[{"dst":"0.0.0.0/0"},{"dst":"::/0"}]""", Ipam("routes"));

        await _api.DeleteAsync<V1Node>("node", ns: null);
        await _api.PutAsync<V1Node>("node", "spec: {podCIDR: 10.244.7.0/24}", ns: null);
        await Eventually.TrueAsync(() => Ipam("ranges") == """[[{"subnet":"10.244.7.0/24"}]]""");

        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        Directory.Delete(state, recursive: true);
        Assert.Null(Ipam("ranges"));
    }

    public void Dispose()
    {
        _api.Dispose();
        _root.Delete(recursive: true);
    }

    private string? Ipam(string field)
    {
        try
        {
            return JsonNode.Parse(File.ReadAllText(Link))!["plugins"]![0]!["ipam"]![field]!.ToJsonString();
        }
        catch (IOException)
        {
            return null;
        }
    }
}
