using System.Net.Sockets;

namespace Ballast.Testing;

public static class TcpListeners
{
    extension(TcpListener listener)
    {
        /// <summary>Frees the port at once, and has the kernel refuse connections to it.</summary>
        /// <remarks>
        /// <see cref="TcpListener.Stop"/> closes only our descriptor. A process that another test is starting has a copy until it runs its
        /// own program, and for so long the port is taken and accepts connections. A shutdown ends the socket for all who share it.
        /// </remarks>
        public void StopListening()
        {
            if (listener.Server.IsBound)
                listener.Server.Shutdown(SocketShutdown.Both);
            listener.Stop();
        }
    }
}
