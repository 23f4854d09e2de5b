using System.Net.Sockets;
using Ballast.ComponentBase.Http;

namespace Ballast.ComponentBase.Serving;

/// <summary>Reaches plugins and runtimes on the same host.</summary>
public static class UnixSocket
{
    /// <summary>A handler that sends every request to this socket, without TLS.</summary>
    public static SocketsHttpHandler HandlerFor(UnixDomainSocketEndPoint socket) =>
        new HttpTransport
        {
            Connect = async (_, cancel) =>
            {
                var connection = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                try
                {
                    await connection.ConnectAsync(socket, cancel);
                    return new NetworkStream(connection, ownsSocket: true);
                }
                catch
                {
                    connection.Dispose();
                    throw;
                }
            },
        }.CreateHandler();

    /// <summary>The same for a gRPC channel. A call that cannot connect names the socket, and not the host of the channel's URL.</summary>
    /// <param name="name">For messages, if the socket is reached by another path than people know.</param>
    public static HttpMessageHandler GrpcHandlerFor(UnixDomainSocketEndPoint socket, string? name = null) =>
        new DialErrorHandler(name ?? socket.ToString()) { InnerHandler = HandlerFor(socket) };

    /// <summary>Answers with only a status, as a gRPC proxy does. The client reports that as it is, for every kind of call.</summary>
    private sealed class DialErrorHandler(string name) : DelegatingHandler
    {
        private const string Unavailable = "14";

        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            try
            {
                return await base.SendAsync(request, cancellationToken);
            }
            catch (HttpRequestException e)
                when (e is { HttpRequestError: HttpRequestError.ConnectionError, InnerException: SocketException cause })
            {
                // That is how .NET reports a missing file.
                var reason = cause.SocketErrorCode == SocketError.AddressNotAvailable ? "no such file or directory" : cause.Message;
                var message = Uri.EscapeDataString($"dial unix {name}: {reason}");
                return new() { Headers = { { "grpc-status", Unavailable }, { "grpc-message", message } } };
            }
        }
    }
}
