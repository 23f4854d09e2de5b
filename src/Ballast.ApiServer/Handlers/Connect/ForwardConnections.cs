using System.Net;
using System.Net.Sockets;
using Ballast.ApiMachinery.Objects;
using Ballast.ComponentBase.Http;

namespace Ballast.ApiServer.Handlers.Connect;

/// <summary>
/// Opens connections for proxied requests, to other hosts only: loopback and link-local services trust traffic from this host. The check
/// applies to the address actually dialled, whatever a name resolves to.
/// </summary>
/// <param name="own">
/// This server's address. If it is loopback, the whole cluster is on this machine and loopback targets are allowed.
/// </param>
internal sealed class ForwardConnections(IPAddress own)
{
    /// <summary>For <see cref="SocketsHttpHandler.ConnectCallback"/>.</summary>
    /// <exception cref="StatusException">BadRequest: the destination is not allowed.</exception>
    public async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancel)
    {
        var host = context.DnsEndPoint.Host;
        var port = context.DnsEndPoint.Port;
        var addresses = await Dialer.ResolveAsync(host, cancel);
        if (!addresses.All(IsAllowed))
            throw StatusException.BadRequest("address not allowed");
        return new NetworkStream(await new Dialer { OpenSocket = Open }.ConnectAsync(addresses, port, cancel), ownsSocket: true);
    }

    private static Socket Open(AddressFamily family)
    {
        var socket = new Socket(family, SocketType.Stream, ProtocolType.Tcp);
        // An idle stream to a node that has died would otherwise stay open for ever.
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 30);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 5);
        return socket;
    }

    internal bool IsAllowed(IPAddress address)
    {
        if (address.IsIPv4MappedToIPv6)
            address = address.MapToIPv4();
        if (IPAddress.IsLoopback(address))
            return IPAddress.IsLoopback(own);
        if (address.AddressFamily == AddressFamily.InterNetworkV6)
            return !address.Equals(IPAddress.IPv6Any) && !address.IsIPv6LinkLocal && !address.IsIPv6Multicast;
        return address.GetAddressBytes() is not ([0, ..] or [169, 254, ..] or [>= 224 and < 240, ..] or [255, 255, 255, 255]);
    }
}
