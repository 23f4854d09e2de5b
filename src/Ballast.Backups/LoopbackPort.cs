using System.Net;
using System.Net.Sockets;

namespace Ballast.Backups;

/// <summary>Loopback ports for private servers.</summary>
internal static class LoopbackPort
{
    /// <summary>A port that is free right now. Another process may still take it first.</summary>
    public static int Free()
    {
        using var probe = new TcpListener(IPAddress.Loopback, 0);
        probe.Start();
        return ((IPEndPoint)probe.LocalEndpoint).Port;
    }
}
