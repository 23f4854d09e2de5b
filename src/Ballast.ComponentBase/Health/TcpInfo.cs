using System.Net.Sockets;

namespace Ballast.ComponentBase.Health;

/// <summary>What Linux knows of a connection: <c>TCP_INFO</c> in tcp(7). No slow process on either side can distort it.</summary>
/// <param name="SinceAcknowledgement">Every packet of the other kernel has one.</param>
/// <param name="IsWaiting">Data or a keepalive probe has not been acknowledged yet.</param>
/// <param name="Retransmissions">Of the same data, in a row.</param>
/// <param name="RoundTrip">Its mean and four deviations, so one slow packet shows in it.</param>
public readonly record struct TcpInfo(TimeSpan SinceAcknowledgement, bool IsWaiting, int Retransmissions, TimeSpan RoundTrip)
{
    private const int TCP_INFO = 11;
    private const byte TCP_ESTABLISHED = 1;
    private const byte TCP_FIN_WAIT2 = 5;
    private const byte TCP_CLOSE_WAIT = 8;
    private const int State = 0;

    /// <summary>Null before the handshake is complete, after this side has closed it, and on other systems.</summary>
    public static TcpInfo? Of(Socket socket)
    {
        const int Retransmits = 2,
            Probes = 3,
            Unacked = 24,
            LastDataReceived = 52,
            LastAckReceived = 56,
            Rtt = 68,
            RttVariance = 72;
        var info = Read(socket);
        if (info[State] is not (TCP_ESTABLISHED or TCP_CLOSE_WAIT))
            return null;
        return new(
            // The kernel's fast path notes only the second for data that acknowledges nothing new.
            TimeSpan.FromMilliseconds(Math.Min(At(LastAckReceived), At(LastDataReceived))),
            At(Unacked) + info[Probes] > 0,
            info[Retransmits],
            TimeSpan.FromMicroseconds(At(Rtt) + 4 * At(RttVariance))
        );

        long At(int offset) => BitConverter.ToUInt32(info, offset);
    }

    /// <summary>This side has sent its FIN, and the peer has acknowledged every byte, but has not closed yet.</summary>
    public static bool IsAllDelivered(Socket socket) => Read(socket)[State] == TCP_FIN_WAIT2;

    /// <returns>The start of <c>struct tcp_info</c>. It is all zeros for a closed socket, and on other systems.</returns>
    private static byte[] Read(Socket socket)
    {
        var info = new byte[76];
        try
        {
            // A closed one is asked at every pass of a balancer, for which an exception is too costly.
            if (OperatingSystem.IsLinux() && !socket.SafeHandle.IsClosed)
                socket.GetRawSocketOption((int)ProtocolType.Tcp, TCP_INFO, info);
        }
        catch (ObjectDisposedException)
        {
            // It was closed just now.
        }
        return info;
    }
}
