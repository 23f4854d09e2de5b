using System.Net.Sockets;
using Ballast.Kubelet.Plugins;
using Grpc.Core;
using Wire = global::DevicePlugins.V1beta1;

namespace Ballast.Kubelet.Tests.Plugins;

public sealed class PluginConnectionTests
{
    [Fact]
    public async Task A_stream_from_a_dead_plugin_names_its_socket()
    {
        var cancel = TestContext.Current.CancellationToken;
        using var folder = new TempFolder();
        var path = folder["grün %41.sock"];
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(path));
        using var connection = new PluginConnection(path);
        using var call = new Wire.DevicePlugin.DevicePluginClient(connection.Channel).ListAndWatch(new(), cancellationToken: cancel);

        var failure = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext(cancel));

        Assert.Equal($"rpc error: code = Unavailable desc = dial unix {path}: Connection refused", GoText.Error(failure));
    }
}
