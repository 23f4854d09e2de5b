using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using System.Text.Json.Nodes;
using Ballast.ComponentBase.Serving;

namespace Ballast.Bench.Load.LiveNodes;

/// <summary>
/// A node's kubelet as our controller manager sees it. That one probes the port, and asks a node whose Lease is late which pods it has.
/// Each node has a port of its own, so that the questions cost as many handshakes as with real nodes.
/// </summary>
internal sealed class PeerEndpoint : IDisposable
{
    private static readonly SslServerAuthenticationOptions Tls = new()
    {
        ServerCertificateContext = SslStreamCertificateContext.Create(
            SelfSignedCertificate.Create("kubelet", IPAddress.Loopback, TimeProvider.System),
            additionalCertificates: null,
            offline: true
        ),
    };

    private readonly TcpListener _listener = new(IPAddress.Loopback, port: 0);
    private readonly HashSet<string> _podUids = []; // guarded by itself

    public PeerEndpoint() => _listener.Start();

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public void AddPod(string uid)
    {
        lock (_podUids)
            _podUids.Add(uid);
    }

    public async Task RunAsync(CancellationToken stop)
    {
        while (true)
            _ = ServeAsync(await _listener.AcceptSocketAsync(stop), stop);
    }

    public void Dispose() => _listener.Dispose();

    private async Task ServeAsync(Socket socket, CancellationToken stop)
    {
        await using var tls = new SslStream(new NetworkStream(socket, ownsSocket: true));
        try
        {
            // A probe closes its connection without a word.
            if (await socket.ReceiveAsync(new byte[1], SocketFlags.Peek, stop) == 0)
                return;
            await tls.AuthenticateAsServerAsync(Tls, stop);
            using var reader = new StreamReader(tls);
            while (await reader.ReadLineAsync(stop) is { } request)
            {
                while (await reader.ReadLineAsync(stop) is { Length: > 0 }) { } // the headers
                var body = request.Contains("/pods ", StringComparison.Ordinal) ? PodUids() : "true";
                await tls.WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 200 OK\r\nContent-Length: {body.Length}\r\n\r\n{body}"), stop);
            }
        }
        catch (Exception failure) when (failure is AuthenticationException || Retry.IsTransient(failure))
        {
            // The controller manager has given up, or was killed.
        }
    }

    private string PodUids()
    {
        lock (_podUids)
            return new JsonArray([.. _podUids.Select(uid => JsonValue.Create(uid))]).ToJsonString();
    }
}
