using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Runtimes.Cri;
using Ballast.Kubelet.Volumes;
using Grpc.Core;
using Grpc.Net.Client;

namespace Ballast.Kubelet.Plugins;

/// <summary>Connects to a plugin through a file descriptor. Its path may be longer than the 108 bytes of a socket address.</summary>
internal sealed class PluginConnection : IDisposable
{
    private readonly PathHandle _socket;

    /// <exception cref="RuntimeException">There is no such file.</exception>
    public PluginConnection(string socket)
    {
        _socket = PathHandle.Open(socket);
        Channel = CriConnection.ChannelTo(_socket.Path, name: socket);
    }

    public GrpcChannel Channel { get; }

    /// <summary>Makes one call on a new connection, because plugins restart and calls are rare.</summary>
    /// <exception cref="RuntimeException">The plugin refused, or did not answer in time.</exception>
    public static async Task<T> CallAsync<T>(
        string socket,
        TimeSpan timeout,
        Func<GrpcChannel, CallOptions, AsyncUnaryCall<T>> call,
        CancellationToken cancel
    )
    {
        using var connection = new PluginConnection(socket);
        try
        {
            return await call(connection.Channel, new(deadline: DateTime.UtcNow + timeout, cancellationToken: cancel));
        }
        catch (RpcException e)
        {
            cancel.ThrowIfCancellationRequested();
            throw new RuntimeException($"rpc error: code = {e.StatusCode} desc = {e.Status.Detail}", e);
        }
    }

    public void Dispose()
    {
        Channel.Dispose();
        _socket.Dispose();
    }
}
