using Ballast.Kubelet.Runtimes;
using Ballast.Kubelet.Runtimes.Cri;
using Grpc.Net.Client;

namespace Ballast.Kubelet.Volumes.Csi;

/// <summary>Connects to a plugin through a file descriptor. Its path may be longer than the 108 bytes of a socket address.</summary>
internal sealed class PluginConnection : IDisposable
{
    private readonly PathHandle _socket;

    /// <exception cref="RuntimeException">There is no such file.</exception>
    public PluginConnection(string socket)
    {
        _socket = PathHandle.Open(socket);
        Channel = CriConnection.ChannelTo(_socket.Path);
    }

    public GrpcChannel Channel { get; }

    public void Dispose()
    {
        Channel.Dispose();
        _socket.Dispose();
    }
}
