using System.Net;
using System.Net.Sockets;

namespace Ballast.Admin.Moves;

/// <summary>
/// An HTTPS proxy on loopback that leads etcd from its peers' old addresses to their new ones. TLS stays between the members.
/// </summary>
internal sealed class PeerProxy : IAsyncDisposable
{
    private const int PeerPort = 2380;

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly NewAddresses _addresses;
    private readonly Task _accepting;

    public PeerProxy(NewAddresses addresses)
    {
        _addresses = addresses;
        _listener.Start();
        _accepting = AcceptAsync(_stop.Token);
    }

    public string Url => $"http://{_listener.LocalEndpoint}";

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        _stop.Dispose();
    }

    private async Task AcceptAsync(CancellationToken stop)
    {
        while (true)
            _ = RelayAsync(await _listener.AcceptSocketAsync(stop), stop);
    }

    private async Task RelayAsync(Socket accepted, CancellationToken stop)
    {
        accepted.NoDelay = true;
        await using var member = new NetworkStream(accepted, ownsSocket: true);
        using var peer = new TcpClient { NoDelay = true };
        try
        {
            if (await TargetAsync(member, stop) is not { Port: PeerPort } target)
                return;
            await peer.ConnectAsync(_addresses.Of(target.DnsSafeHost), PeerPort, stop);
            await member.WriteAsync("HTTP/1.1 200 OK\r\n\r\n"u8.ToArray(), stop);
            await await Task.WhenAny(member.CopyToAsync(peer.GetStream(), stop), peer.GetStream().CopyToAsync(member, stop));
        }
        catch (Exception ended) when (ended is IOException or SocketException or OperationCanceledException)
        {
            // etcd logs a peer that it cannot reach, and tries again.
        }
    }

    /// <summary>The client sends nothing after its request until that is answered, so the reader takes no byte too many.</summary>
    private static async Task<Uri?> TargetAsync(Stream client, CancellationToken stop)
    {
        using var reader = new StreamReader(client, leaveOpen: true);
        var request = await reader.ReadLineAsync(stop);
        while (await reader.ReadLineAsync(stop) is { Length: > 0 }) { }
        return request?.Split(' ') is ["CONNECT", var target, _] && Uri.TryCreate($"https://{target}", UriKind.Absolute, out var url)
            ? url
            : null;
    }
}
