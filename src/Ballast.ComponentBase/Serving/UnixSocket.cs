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
                catch (SocketException e)
                {
                    connection.Dispose();
                    // That is how .NET reports a missing file.
                    var isMissing = e.SocketErrorCode == SocketError.AddressNotAvailable;
                    throw new DialException($"dial unix {socket}: {(isMissing ? "no such file or directory" : e.Message)}");
                }
                catch
                {
                    connection.Dispose();
                    throw;
                }
            },
        }.CreateHandler();

    /// <summary>Why a request did not reach its socket, or null if it did. The failure's own message names the URL's host.</summary>
    public static string? DialError(Exception failure) => (failure.GetBaseException() as DialException)?.Message;

    private sealed class DialException(string message) : IOException(message);
}
